package dev.balsa.kafka.fetch;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.server.LocalBrokers;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.SearchRecordsRequest;
import dev.balsa.proto.v1.SearchServiceGrpc;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.testing.MemoryObjectStore;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tiered records as the clients of both protocols see them. Each test has its own topic, so nothing is cached. */
@Tag("full")
class TieredFetchTest {
    private static final int RECORDS = 8;

    /** A segment of 2 MiB has two blocks of three records. */
    private static final int REMOTE_RECORDS = 6;

    private static final String VALUE = "x".repeat(330_000);
    private static final long TIME_MS = System.currentTimeMillis() - 60_000;
    private static final Duration POLL = Duration.ofMillis(50);
    private static final MemoryObjectStore STORE = new MemoryObjectStore();
    private static final Map<String, Integer> PARTITIONS =
            Map.of("lookups", 1, "wide", 3, "aborted", 1, "silent", 1, "corrupt", 1, "deleted", 1, "streams", 4);
    private static final TopicPartition LOCAL = new TopicPartition("local", 0);
    private static final Map<String, String> TIERED =
            Map.of("remote.storage.enable", "true", "segment.bytes", "2097152", "local.retention.bytes", "0");

    private static LocalBrokers brokers;
    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static KafkaProducer<String, String> producer;
    private static List<ManagedChannel> channels;

    /** Broker 1 has the tiered partitions and local-0, and broker 2 has local-1. */
    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 2, 1).objectStore(STORE);
        cluster = new KafkaTestCluster(
                brokers, 2, Map.of("log.retention.check.interval.ms", "100", "object.store.gc.interval.ms", "200"));
        admin = cluster.admin(Map.of());
        producer = cluster.producer(Map.of());
        channels = Stream.of(1, 2)
                .map(id -> ManagedChannelBuilder.forAddress("127.0.0.1", brokers.clientPort(id))
                        .usePlaintext()
                        .build())
                .toList();
        List<NewTopic> topics =
                new ArrayList<>(List.of(new NewTopic(LOCAL.topic(), Map.of(0, List.of(1), 1, List.of(2)))));
        PARTITIONS.keySet().forEach(name -> topics.add(tiered(name)));
        admin.createTopics(topics).all().get();
        try (var transactional = cluster.producer(Map.of("transactional.id", "writer"))) {
            transactional.initTransactions();
            transactional.beginTransaction();
            for (String name : PARTITIONS.keySet()) {
                fill(name.equals("aborted") ? transactional : producer, name);
            }
            transactional.abortTransaction();
        }
        for (String name : PARTITIONS.keySet()) {
            for (TopicPartition partition : partitions(name)) {
                eventually(() -> assertEquals(
                        REMOTE_RECORDS, offset(partition, OffsetSpec.earliestLocal()), partition::toString));
            }
        }
    }

    @AfterAll
    static void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        producer.close();
        admin.close();
        cluster.close();
    }

    @Test
    void looksUpOffsetsAlsoAfterDeleteRecordsInsideARemoteSegment() throws Exception {
        var partition = new TopicPartition("lookups", 0);
        assertEquals(0, offset(partition, OffsetSpec.earliest()));
        assertEquals(REMOTE_RECORDS - 1, offset(partition, OffsetSpec.latestTiered()));
        assertEquals(REMOTE_RECORDS, offset(partition, OffsetSpec.earliestPendingUpload()));
        assertEquals(-1, offset(LOCAL, OffsetSpec.latestTiered()));
        assertEquals(3, offset(partition, OffsetSpec.forTimestamp(TIME_MS + 3)));
        assertEquals(4, offset(partition, OffsetSpec.maxTimestamp()));

        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(5)))
                .all()
                .get();
        assertEquals(5, offset(partition, OffsetSpec.forTimestamp(0)));
        assertEquals(7, offset(partition, OffsetSpec.maxTimestamp()));
        assertEquals(
                List.of(5L, 6L, 7L),
                cluster.read(partition, RECORDS, Map.of()).stream()
                        .map(ConsumerRecord::offset)
                        .toList());
    }

    @Test
    void oneFetchOfSeveralRemotePartitionsMakesProgressWithoutAWait() {
        try (var consumer = cluster.consumer(
                Map.of("fetch.max.wait.ms", "0", "fetch.max.bytes", "400000", "auto.offset.reset", "earliest"))) {
            consumer.assign(partitions("wide"));
            long[] next = new long[3];
            eventually(() -> {
                consumer.poll(POLL)
                        .forEach(record -> next[record.partition()] +=
                                record.offset() == next[record.partition()] ? 1 : RECORDS + 1);
                assertArrayEquals(new long[] {RECORDS, RECORDS, RECORDS}, next);
            });
        }
    }

    @Test
    void readCommittedPassesRemoteRecordsWhoseAbortMarkerIsLocal() {
        var partition = new TopicPartition("aborted", 0);
        assertEquals(
                0,
                cluster.read(partition, RECORDS, Map.of("isolation.level", "read_committed"))
                        .size());
        assertEquals(RECORDS, cluster.read(partition, RECORDS, Map.of()).size());
    }

    @Test
    void consumersReadLocalRecordsDuringAnOutageAndSkipNothing() throws Exception {
        var remote = new TopicPartition("silent", 0);
        var outcome = new CompletableFuture<MemoryObjectStore.Outcome>();
        AtomicInteger attempts = new AtomicInteger();
        String prefix = prefix(remote.topic());
        STORE.setFaults(call -> call.key().contains(prefix) && attempts.incrementAndGet() <= 2
                ? outcome.join()
                : MemoryObjectStore.Outcome.SUCCEED);
        producer.send(new ProducerRecord<>(LOCAL.topic(), 0, null, "a")).get();
        producer.send(new ProducerRecord<>(LOCAL.topic(), 1, null, "b")).get();
        var text = new dev.balsa.client.serialization.StringDeserializer();
        try (var kafka = cluster.consumer(Map.of());
                var balsa = new BalsaConsumer<>(Map.of("bootstrap.servers", cluster.grpcBootstrap()), text, text)) {
            kafka.assign(List.of(remote, LOCAL));
            kafka.seekToBeginning(kafka.assignment());
            balsa.assign(List.of(
                    new dev.balsa.client.TopicPartition(remote.topic(), 0),
                    new dev.balsa.client.TopicPartition(LOCAL.topic(), 0)));
            balsa.seekToBeginning(balsa.assignment());
            List<String> expected = new ArrayList<>(List.of("local0"));
            List<String> byKafka = new ArrayList<>();
            List<String> byBalsa = new ArrayList<>();
            ThrowingRunnable haveRead = () -> {
                kafka.poll(POLL).forEach(record -> byKafka.add(record.topic() + record.offset()));
                balsa.poll(POLL).forEach(record -> byBalsa.add(record.topic() + record.offset()));
                assertEquals(List.of(expected, expected), List.of(byKafka, byBalsa));
            };
            eventually(haveRead);
            FetchResponse forwarded = fetch(2, at(remote.topic(), 0, 0), at(LOCAL.topic(), 1, 0));
            assertTrue(forwarded.getPartitions(0).hasData(), forwarded::toString);
            assertEquals(1, forwarded.getPartitions(1).getData().getNextOffset());
            assertEquals(
                    "OBJECT_STORE_UNAVAILABLE",
                    fetch(1, at(remote.topic(), 0, 0))
                            .getPartitions(0)
                            .getError()
                            .getReason());
            var waiting = FetchServiceGrpc.newFutureStub(channels.getFirst()).listOffsets(byTime(remote, 4));
            assertTrue(stub(1).listOffsets(byTime(LOCAL, 1)).getOffsets(0).hasOffset());
            assertFalse(waiting.isDone());
            waiting.cancel(false);
            assertEquals(1, attempts.get());

            outcome.complete(MemoryObjectStore.Outcome.FAIL);
            IntStream.range(0, RECORDS).forEach(offset -> expected.add(remote.topic() + offset));
            eventually(haveRead);
        } finally {
            outcome.complete(MemoryObjectStore.Outcome.FAIL);
            STORE.setDown(false);
        }
    }

    @Test
    void aCorruptObjectStopsAConsumerAtItsOffset() {
        var partition = new TopicPartition("corrupt", 0);
        String key = objects(prefix(partition.topic())).getLast();
        STORE.corrupt(key, 500_000);
        try (var consumer = cluster.consumer(Map.of())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            eventually(() -> assertThrows(KafkaException.class, () -> consumer.poll(POLL)));
            assertEquals(1, consumer.position(partition));
        }
        PartitionError error =
                fetch(2, at(partition.topic(), 0, 1)).getPartitions(0).getError();
        assertEquals("OBJECT_CORRUPT", error.getReason());
        assertTrue(error.getMessage().contains(key), error::getMessage);
    }

    @Test
    void subscriptionsSearchesAndForwardedFetchesWaitForDownloads() {
        for (int broker = 1; broker <= 2; broker++) {
            List<Long> offsets = new ArrayList<>();
            stub(broker)
                    .subscribe(SubscribeRequest.newBuilder()
                            .setTarget(at("streams", broker, 0).getTarget())
                            .setEarliest(true)
                            .setUntilEnd(true)
                            .build())
                    .forEachRemaining(response -> response.getData()
                            .getRecords()
                            .getRecordsList()
                            .forEach(record -> offsets.add(record.getOffset())));
            assertEquals(LongStream.range(0, RECORDS).boxed().toList(), offsets);
        }
        var search = SearchRecordsRequest.newBuilder().setTopic("streams").setMaxMatches(1);
        search.addRangesBuilder().setPartition(3);
        assertEquals(
                1,
                SearchServiceGrpc.newBlockingStub(channels.getLast())
                        .searchRecords(search.build())
                        .getMatchesCount());
        long localEnd =
                fetch(2, at(LOCAL.topic(), 1, 0)).getPartitions(0).getData().getHighWatermark();
        assertTrue(fetch(2, at("streams", 0, 0), at(LOCAL.topic(), 1, localEnd))
                        .getPartitions(0)
                        .getData()
                        .getNextOffset()
                > 0);
    }

    @Test
    void deletedTopicsAndRecordsLoseTheirObjects() throws Exception {
        var partition = new TopicPartition("deleted", 0);
        String old = prefix(partition.topic());
        assertEquals(2, objects(old).size());
        admin.deleteTopics(List.of(partition.topic())).all().get();
        admin.createTopics(List.of(new NewTopic(partition.topic(), 1, (short) 2).configs(TIERED)))
                .all()
                .get();
        eventually(() -> assertEquals(List.of(), objects(old)));
        try (var fresh = cluster.producer(Map.of())) {
            fill(fresh, partition.topic());
        }
        eventually(() -> assertEquals(2, objects(prefix(partition.topic())).size()));
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(REMOTE_RECORDS)))
                .all()
                .get();
        eventually(() -> assertEquals(List.of(), objects(prefix(partition.topic()))));
    }

    private static NewTopic tiered(String name) {
        return new NewTopic(
                        name,
                        partitions(name).stream().collect(Collectors.toMap(TopicPartition::partition, _ -> List.of(1))))
                .configs(TIERED);
    }

    /** Timestamps ascend, except that offset 4 has the largest. */
    private static void fill(KafkaProducer<String, String> writer, String topic) throws Exception {
        for (TopicPartition partition : partitions(topic)) {
            for (int i = 0; i < RECORDS; i++) {
                writer.send(new ProducerRecord<>(
                                topic, partition.partition(), TIME_MS + (i == 4 ? 100 : i), null, VALUE))
                        .get();
            }
        }
    }

    private static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS.getOrDefault(topic, 0))
                .mapToObj(i -> new TopicPartition(topic, i))
                .toList();
    }

    private static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    private static String prefix(String topic) {
        return "/topics/"
                + Objects.requireNonNull(brokers.broker(1).image().topic(topic)).id();
    }

    private static List<String> objects(String prefix) {
        return STORE.contents("").keySet().stream()
                .filter(key -> key.contains(prefix))
                .toList();
    }

    private static FetchPartition at(String topic, int partition, long offset) {
        var wanted = FetchPartition.newBuilder().setOffset(offset);
        wanted.getTargetBuilder().setTopic(topic).setPartition(partition);
        return wanted.build();
    }

    private static ListOffsetsRequest byTime(TopicPartition partition, int count) {
        var request = ListOffsetsRequest.newBuilder();
        for (int i = 0; i < count; i++) {
            request.addPartitionsBuilder()
                    .setTarget(at(partition.topic(), 0, 0).getTarget())
                    .setTimestampMs(i);
        }
        return request.build();
    }

    private static FetchResponse fetch(int broker, FetchPartition... partitions) {
        return stub(broker)
                .fetch(FetchRequest.newBuilder()
                        .addAllPartitions(List.of(partitions))
                        .build());
    }

    private static FetchServiceGrpc.FetchServiceBlockingStub stub(int broker) {
        return FetchServiceGrpc.newBlockingStub(channels.get(broker - 1)).withDeadlineAfter(KafkaTestCluster.TIMEOUT);
    }
}
