package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.OffsetTarget;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topic options, automatic creation and lookups by time on three brokers, with the Java client. */
@Tag("full")
class TopicRecordsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static LocalBrokers brokers;
    private static BalsaAdmin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 3, 3).option("journal.file.bytes", "16MiB");
        brokers.start(1);
        brokers.option("auto.create.topics.enable", "true");
        brokers.start(2);
        brokers.start(3);
        BrokerCalls.awaitReady(brokers);
        admin = new BalsaAdmin(options());
    }

    @AfterAll
    static void stop() throws Exception {
        admin.close();
        brokers.close();
    }

    @Test
    void topicHoldsBatchesUpToItsOwnLimit() throws Exception {
        BrokerCalls.create(brokers, 1, "large", 1, 3);
        String value = "x".repeat((9 << 20) - 200);
        PartitionWriteResult rejected = eventually(1, "large", value);
        assertEquals("RECORD_TOO_LARGE", rejected.getError().getReason());
        assertTrue(rejected.getError().getMessage().contains("max.message.bytes"), rejected::toString);

        admin.alterTopic("large", Map.of("max.message.bytes", "9MiB"), List.of());
        // Through every broker, so that at least two writes are forwarded.
        for (int via = 1; via <= 3; via++) {
            BrokerCalls.produceWithRetry(brokers, via, "large", 0, value);
        }
        assertTrue(BrokerCalls.fetchAll(brokers, 1, "large", 0).stream()
                        .filter(value::equals)
                        .count()
                >= 3);
        try (var consumer = consumer("large")) {
            consumer.assign(List.of(new TopicPartition("large", 0)));
            List<String> values = new ArrayList<>();
            Awaitility.await().pollInSameThread().atMost(TIMEOUT).until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() >= 3;
            });
            assertTrue(values.stream().allMatch(value::equals));
        }
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void topicMayAllowMoreThanTheBrokersTake() {
        var created = TransactionCalls.retry(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("unlimited")
                        .putConfigs("max.message.bytes", "2147483647")
                        .build()));
        assertTrue(created.getWarningsList().toString().contains("max.message.bytes is in effect"), created::toString);
        assertEquals("2147483647", admin.describeTopic("unlimited").configs().get("max.message.bytes"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "zstd"})
    void everyLookupFindsTheRecordInsideABatch(String codec) throws Exception {
        String topic = "times-" + codec;
        TopicPartition partition = new TopicPartition(topic, 0);
        BrokerCalls.create(brokers, 1, topic, 1, 3);
        Map<String, Object> options = options();
        options.putAll(Map.of("linger.ms", "5000", "compression.type", codec));
        try (var producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 100; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, 1_000L * i, "k", "value " + i, List.of()));
            }
        }
        try (var consumer = consumer(topic)) {
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(100)));
            for (long expected : new long[] {60, 70}) {
                admin.deleteRecords(partition, expected == 70 ? 70 : 0);
                assertEquals(
                        expected,
                        consumer.offsetsForTimes(Map.of(partition, 60_000L))
                                .get(partition)
                                .offset());
                assertEquals(expected, admin.listOffset(partition, new OffsetSpec.Timestamp(60_000)));
                admin.groups()
                        .resetOffsets(
                                topic,
                                List.of(topic),
                                List.of(),
                                new OffsetTarget.At(Instant.ofEpochMilli(60_000)),
                                false);
                assertEquals(expected, admin.groups().committed(topic).get(partition));
            }
        }
    }

    @Test
    void produceCreatesTopicsOnlyWhereEnabled() {
        assertEquals(
                "UNKNOWN_TOPIC",
                BrokerCalls.produce(brokers, 1, "auto-1", 0, "a").getError().getReason());
        // At least one of the two is not the active controller.
        for (int via = 2; via <= 3; via++) {
            PartitionWriteResult result = eventually(via, "auto-" + via, "a");
            assertTrue(result.hasAppended(), result::toString);
        }
        assertEquals(
                "INVALID_NAME",
                BrokerCalls.produce(brokers, 2, "__transactions", 0, "a")
                        .getError()
                        .getReason());
    }

    @Test
    void metadataCreatesTopicsOnlyOnRequest() {
        assertEquals(0, metadata(2, false, "asked").getTopicsCount());
        assertEquals(0, metadata(1, true, "asked").getTopicsCount());
        Awaitility.await()
                .atMost(TIMEOUT)
                .until(() -> metadata(2, true, "asked").getTopicsCount() == 1);
        assertEquals(3, metadata(2, true, "asked").getTopics(0).getPartitions(0).getReplicasCount());
        assertEquals(
                "INVALID_NAME",
                metadata(2, true, "a/b").getCreationErrorsOrThrow("a/b").getReason());
    }

    /** Repeats a write while the partition has no usable leader. */
    private static PartitionWriteResult eventually(int via, String topic, String value) {
        return Awaitility.await()
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> BrokerCalls.produce(brokers, via, topic, 0, value),
                        result -> !List.of("NO_LEADER", "NOT_LEADER", "LEADERSHIP_LOST")
                                .contains(result.getError().getReason()));
    }

    private static GetMetadataResponse metadata(int via, boolean allowCreation, String topic) {
        return MetadataServiceGrpc.newBlockingStub(brokers.channel(via))
                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .getMetadata(GetMetadataRequest.newBuilder()
                        .addTopics(topic)
                        .setAllowAutoTopicCreation(allowCreation)
                        .build());
    }

    private static BalsaConsumer<String, String> consumer(String group) {
        Map<String, Object> options = options();
        options.putAll(Map.of("group.id", group, "enable.auto.commit", "false", "auto.offset.reset", "earliest"));
        return new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> options() {
        return new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)));
    }
}
