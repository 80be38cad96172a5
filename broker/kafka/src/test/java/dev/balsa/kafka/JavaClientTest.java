package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java producer, consumer and admin client against three brokers. */
@Tag("system")
@Timeout(240)
class JavaClientTest {
    private static KafkaTestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 3, Map.of());
        admin = cluster.admin(Map.of());
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static TopicPartition topic(String name) throws Exception {
        cluster.createTopic(name, 1);
        return new TopicPartition(name, 0);
    }

    private static List<String> values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(ConsumerRecord::value).toList();
    }

    private static void assertFails(Class<? extends Exception> expected, Future<?> future) {
        assertInstanceOf(
                expected, assertThrows(ExecutionException.class, future::get).getCause());
    }

    @ParameterizedTest
    @ValueSource(strings = {"none:all", "gzip:all", "snappy:1", "lz4:0", "zstd:1"})
    void pipelinedBatchesStayInOrder(String variant) throws Exception {
        String[] parts = variant.split(":", -1);
        TopicPartition partition = topic("order-" + parts[0]);
        List<String> sent =
                IntStream.range(0, 3_000).mapToObj(i -> i + "x".repeat(i % 700)).toList();
        // Without retries, a producer that is not idempotent can neither duplicate nor reorder records itself.
        int retries = parts[1].equals("all") ? Integer.MAX_VALUE : 0;
        try (var producer = cluster.producer(
                Map.of("compression.type", parts[0], "acks", parts[1], "batch.size", 2_000, "retries", retries))) {
            sent.forEach(value -> producer.send(new ProducerRecord<>(partition.topic(), value)));
        }
        assertEquals(sent, values(cluster.read(partition, sent.size(), Map.of())));
    }

    @ParameterizedTest
    @CsvSource({"1,librdkafka", "7,confluent-kafka-go", "9,ClickHouse"})
    void onlyLibrdkafkaIsDisconnectedToRepeatAnOffsetFetch(int version, String software) throws Exception {
        String group = "misdirected-" + version;
        TopicPartition partition = topic(group);
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(partition, new OffsetAndMetadata(0));
        admin.alterConsumerGroupOffsets(group, offsets).all().get();
        var asked = new OffsetFetchRequestGroup()
                .setGroupId(group)
                .setTopics(List.of(new OffsetFetchRequestTopics().setName(group).setPartitionIndexes(List.of(0))));
        var batched = new OffsetFetchRequestData().setGroups(List.of(asked));
        ApiMessage ofConsumer = OffsetFetchRequest.Builder.forTopicNames(batched, false)
                .build((short) version)
                .data();
        var ofAdmin =
                new OffsetFetchRequestData().setGroups(List.of(asked.duplicate().setTopics(null)));

        eventually(() -> {
            int served = 0;
            for (int id = 1; id <= 3; id++) {
                try (var client = new RawClient(cluster.kafkaPort(id))) {
                    var hello = new ApiVersionsRequestData().setClientSoftwareVersion("1");
                    client.call(hello.setClientSoftwareName("kgo"), 3, ApiVersionsResponseData.class);
                    var ofOther = new OffsetFetchResponse(
                            client.call(ofConsumer, version, OffsetFetchResponseData.class), (short) version);
                    client.call(hello.setClientSoftwareName(software), 3, ApiVersionsResponseData.class);
                    Errors error = Errors.forCode(client.call(ofAdmin, 9, OffsetFetchResponseData.class)
                            .groups()
                            .getFirst()
                            .errorCode());
                    client.send(RawClient.frame(ofConsumer, version));
                    boolean hasResponse = client.receiveOrClosed() != null;
                    assertEquals(hasResponse ? Errors.NONE : Errors.NOT_COORDINATOR, error);
                    assertEquals(error.code(), ofOther.group(group).errorCode());
                    served += hasResponse ? 1 : 0;
                }
            }
            assertEquals(1, served);
        });
    }

    @Test
    void recordsAreTheSameThroughBothProtocols() throws Exception {
        TopicPartition partition = topic("both");
        try (var producer = cluster.producer(Map.of())) {
            producer.send(new ProducerRecord<>(
                            "both", 0, 1_000L, "kafka", null, List.of(new RecordHeader("h", new byte[] {1}))))
                    .get();
        }
        Map<String, Object> options = Map.of("bootstrap.servers", cluster.grpcBootstrap());
        var text = new dev.balsa.client.serialization.StringSerializer();
        try (var producer = new BalsaProducer<>(options, text, text)) {
            producer.send(new dev.balsa.client.producer.ProducerRecord<>("both", "grpc", "y".repeat(700_000)))
                    .get();
        }
        List<String> viaKafka = cluster.read(partition, 2, Map.of()).stream()
                .map(record -> List.of(
                                record.offset(),
                                record.timestamp(),
                                record.key(),
                                String.valueOf(record.value()),
                                record.headers().toArray().length)
                        .toString())
                .toList();
        List<String> viaGrpc = new ArrayList<>();
        var strings = new dev.balsa.client.serialization.StringDeserializer();
        try (var consumer = new BalsaConsumer<>(options, strings, strings)) {
            var same = new dev.balsa.client.TopicPartition("both", 0);
            consumer.assign(List.of(same));
            consumer.seek(same, 0);
            eventually(() -> {
                consumer.poll(Duration.ofMillis(200))
                        .forEach(record -> viaGrpc.add(List.of(
                                        record.offset(),
                                        record.timestamp(),
                                        record.key(),
                                        String.valueOf(record.value()),
                                        record.headers().toArray().length)
                                .toString()));
                assertEquals(2, viaGrpc.size());
            });
        }
        assertEquals("[0, 1000, kafka, null, 1]", viaKafka.getFirst());
        assertEquals(viaKafka, viaGrpc);
    }

    @Test
    void featuresNameTheKafkaReleaseAndKeepTheirLevels() throws Exception {
        var features = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
        assertEquals(33, features.get("metadata.version").maxVersionLevel());
        updateFeature("transaction.version", 2).get();
        assertFails(InvalidUpdateVersionException.class, updateFeature("transaction.version", 1));
        assertFails(InvalidUpdateVersionException.class, updateFeature("share.version", 1));
    }

    private static Future<Void> updateFeature(String name, int level) {
        var update = new FeatureUpdate((short) level, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
        return admin.updateFeatures(Map.of(name, update), new UpdateFeaturesOptions())
                .all();
    }

    @Test
    void clientsFollowANewLeaderWithoutLossOrDuplicates() throws Exception {
        TopicPartition partition = topic("failover");
        List<ConsumerRecord<String, String>> received = new ArrayList<>();
        try (var producer = cluster.producer(Map.of());
                var consumer = cluster.consumer(Map.of("auto.offset.reset", "none"))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            producer.send(new ProducerRecord<>("failover", "0")).get();
            eventually(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(received::add);
                assertEquals(1, received.size());
            });
            int leader = consumer.partitionsFor("failover").getFirst().leader().id();
            IntStream.range(1, 500).forEach(i -> producer.send(new ProducerRecord<>("failover", "" + i)));
            cluster.stop(leader);
            try {
                IntStream.range(500, 1_000).forEach(i -> producer.send(new ProducerRecord<>("failover", "" + i)));
                eventually(() -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(received::add);
                    assertEquals(1_000, received.size());
                });
            } finally {
                cluster.start(leader);
                cluster.awaitReady();
            }
        }
        assertEquals(IntStream.range(0, 1_000).mapToObj(Integer::toString).toList(), values(received));
        assertTrue(received.getLast().leaderEpoch().orElseThrow()
                > received.getFirst().leaderEpoch().orElseThrow());
    }

    @Test
    void looksUpOffsetsAndDeletesRecords() throws Exception {
        TopicPartition partition = topic("times");
        try (var producer = cluster.producer(Map.of())) {
            LongStream.of(100, 900, 300, 900, 500)
                    .forEach(time -> producer.send(new ProducerRecord<>("times", 0, time, "k", "v")));
        }
        assertEquals(5, offset(partition, OffsetSpec.latest()));
        assertEquals(1, offset(partition, OffsetSpec.forTimestamp(101)));
        assertEquals(-1, offset(partition, OffsetSpec.forTimestamp(901)));
        assertEquals(1, offset(partition, OffsetSpec.maxTimestamp()));
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2)))
                .all()
                .get();
        assertEquals(2, offset(partition, OffsetSpec.earliest()));
        assertEquals(3, offset(partition, OffsetSpec.maxTimestamp()));
        assertFails(
                OffsetOutOfRangeException.class,
                admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(6)))
                        .all());
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1)))
                .all()
                .get();
        assertEquals(5, offset(partition, OffsetSpec.earliest()));
    }

    private static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    @Test
    void administersTopics() throws Exception {
        var topic = new NewTopic("managed", Optional.of(2), Optional.empty())
                .configs(Map.of("max.message.bytes", "2000", "min.insync.replicas", "2"));
        assertEquals(
                3,
                admin.createTopics(List.of(topic)).replicationFactor("managed").get());
        assertFails(
                TopicExistsException.class, admin.createTopics(List.of(topic)).all());
        assertFails(
                InvalidConfigurationException.class,
                admin.createTopics(List.of(
                                new NewTopic("strict", 1, (short) 3).configs(Map.of("min.insync.replicas", "3"))))
                        .all());
        try (var producer = cluster.producer(Map.of())) {
            assertFails(
                    RecordTooLargeException.class, producer.send(new ProducerRecord<>("managed", "x".repeat(3_000))));
        }

        var resource = new ConfigResource(ConfigResource.Type.TOPIC, "managed");
        admin.incrementalAlterConfigs(Map.of(
                        resource,
                        List.of(
                                new AlterConfigOp(new ConfigEntry("retention.ms", "5000000"), AlterConfigOp.OpType.SET),
                                new AlterConfigOp(
                                        new ConfigEntry("max.message.bytes", null), AlterConfigOp.OpType.DELETE))))
                .all()
                .get();
        Config config = admin.describeConfigs(List.of(resource)).all().get().get(resource);
        assertEquals("5000000", config.get("retention.ms").value());
        assertTrue(config.get("max.message.bytes").isDefault());

        admin.createPartitions(
                        Map.of("managed", NewPartitions.increaseTo(9)),
                        new CreatePartitionsOptions().validateOnly(true))
                .all()
                .get();
        admin.createPartitions(Map.of("managed", NewPartitions.increaseTo(3)))
                .all()
                .get();
        eventually(() -> assertEquals(
                3,
                admin.describeTopics(List.of("managed"))
                        .allTopicNames()
                        .get()
                        .get("managed")
                        .partitions()
                        .size()));
        eventually(() -> assertEquals(3, admin.describeCluster().nodes().get().size()));
        admin.deleteTopics(List.of("managed")).all().get();
        eventually(() -> assertFalse(admin.listTopics().names().get().contains("managed")));
    }

    @Test
    void everyBrokerRelaysRequestsToTheController() throws Exception {
        for (int id = 1; id <= 3; id++) {
            var create = new CreateTopicsRequestData();
            create.topics()
                    .add(new CreatableTopic()
                            .setName("relayed-" + id)
                            .setNumPartitions(1)
                            .setReplicationFactor((short) 3));
            int port = cluster.kafkaPort(id);
            eventually(() -> {
                try (var client = new RawClient(port)) {
                    assertEquals(
                            0,
                            client.call(create, 7, CreateTopicsResponseData.class)
                                    .topics()
                                    .iterator()
                                    .next()
                                    .errorCode());
                }
            });
        }
    }
}
