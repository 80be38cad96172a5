package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large, recompressed and invalid records, and leader epochs, on two brokers whose journal files have 4 MiB. */
@Tag("full")
@Timeout(240)
class RecordsTest {
    private static final long DEFAULT_HEAP_BYTES = 1L << 30;

    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 2, Map.of());
        admin = cluster.admin(Map.of());
        balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()));
    }

    @AfterAll
    static void stop() {
        balsa.close();
        admin.close();
        cluster.close();
    }

    @Test
    void largeRecordNeedsTheHeapOfEveryReplica() throws Exception {
        TopicPartition partition = topic("large", Map.of("max.message.bytes", "2147483647"));
        restartSecondBroker(128 << 20);
        MemoryRecords large = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[10 << 20]));
        assertTooLargeForSecondBroker(produceAtLeader(partition, 9, large));
        MemoryRecords small = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[100]));
        for (int version : new int[] {8, 12}) {
            var responses = produce(2, partition.topic(), version, small, large, small, large, small);
            assertEquals(5, responses.size());
            responses.forEach(RecordsTest::assertTooLargeForSecondBroker);
        }

        restartSecondBroker(DEFAULT_HEAP_BYTES);

        String value = "0123456789".repeat(2_000_000);
        try (var producer = cluster.producer(Map.of("max.request.size", 30_000_000))) {
            producer.send(new ProducerRecord<>("large", "first")).get();
            producer.send(new ProducerRecord<>("large", value)).get();
            lead(partition, 2);
            producer.send(new ProducerRecord<>("large", "last")).get();
        }
        assertTrue(value.equals(cluster.read(partition, 3, Map.of()).get(1).value()));
    }

    private static void restartSecondBroker(long heapBytes) throws Exception {
        cluster.stop(2);
        cluster.startWithHeap(2, heapBytes);
        cluster.awaitReady();
        // A commit shows that the first broker has repeated its handshake with the second.
        TopicPartition probe = topic("heap-" + heapBytes, Map.of());
        assertEquals(
                0,
                produceAtLeader(probe, 9, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])))
                        .errorCode());
    }

    private static void assertTooLargeForSecondBroker(PartitionProduceResponse response) {
        assertEquals(Errors.MESSAGE_TOO_LARGE, Errors.forCode(response.errorCode()));
        assertTrue(response.errorMessage().matches(".*heap.* broker 2.*-Xmx.*"), response::errorMessage);
    }

    @Test
    void responseNamesEveryInvalidRecord() throws Exception {
        TopicPartition partition =
                topic("strict", Map.of("cleanup.policy", "compact", "message.timestamp.before.max.ms", "3600000"));
        byte[] key = {1};
        long nowMs = System.currentTimeMillis();
        var valid = new SimpleRecord(nowMs, key, key);
        var keyless = new SimpleRecord(nowMs, key);
        assertInvalid(partition, Errors.INVALID_RECORD, List.of(1, 3), valid, keyless, valid, keyless);
        assertInvalid(
                partition,
                Errors.INVALID_TIMESTAMP,
                List.of(0, 2, 3),
                keyless,
                valid,
                new SimpleRecord(2 * nowMs, key, key),
                new SimpleRecord(1, key, key));
        assertEquals(
                Errors.UNSUPPORTED_COMPRESSION_TYPE.code(),
                produceAtLeader(
                                partition,
                                6,
                                MemoryRecords.withRecords(Compression.zstd().build(), valid))
                        .errorCode());
    }

    private static void assertInvalid(
            TopicPartition partition, Errors error, List<Integer> indexes, SimpleRecord... records) {
        var response = produceAtLeader(
                partition, 8, MemoryRecords.withRecords(Compression.gzip().build(), records));
        assertEquals(error, Errors.forCode(response.errorCode()));
        assertEquals(
                indexes,
                response.recordErrors().stream()
                        .map(BatchIndexAndErrorMessage::batchIndex)
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"uncompressed", "gzip", "snappy", "lz4", "zstd"})
    void transactionsSurviveRecompression(String codec) throws Exception {
        TopicPartition partition = topic(codec, Map.of("compression.type", codec));
        String value = "x".repeat(200_000);
        try (var producer = cluster.producer(
                Map.of("transactional.id", codec, "compression.type", codec.equals("lz4") ? "none" : "lz4"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(codec, "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(codec, value)).get();
            producer.commitTransaction();
        }
        assertEquals(
                List.of(value),
                cluster.read(partition, 2, Map.of("isolation.level", "read_committed")).stream()
                        .map(ConsumerRecord::value)
                        .toList());
    }

    @Test
    void sizeLimitAppliesAfterRecompression() throws Exception {
        TopicPartition partition = topic("expanding", Map.of("compression.type", "uncompressed"));
        var records = MemoryRecords.withRecords(Compression.gzip().build(), new SimpleRecord(new byte[2 << 20]));
        assertEquals(
                Errors.MESSAGE_TOO_LARGE.code(),
                produceAtLeader(partition, 9, records).errorCode());
    }

    @Test
    void offsetsHaveTheEpochOfTheirRecordOrTheCurrentOne() throws Exception {
        TopicPartition partition = topic("epochs", Map.of("max.message.bytes", "4000000"));
        assertTrue(epoch(partition, OffsetSpec.earliest()) > 0);
        lead(partition, 2);
        lead(partition, 1);
        try (var producer = cluster.producer(Map.of("max.request.size", 4_000_000))) {
            // Too large to stay in memory, so its epoch comes from the segment.
            producer.send(new ProducerRecord<>("epochs", "x".repeat(3_000_000))).get();
        }
        lead(partition, 2);
        int written =
                cluster.read(partition, 1, Map.of()).getFirst().leaderEpoch().orElseThrow();
        for (OffsetSpec spec : List.of(OffsetSpec.earliest(), OffsetSpec.forTimestamp(0), OffsetSpec.maxTimestamp())) {
            assertEquals(written, epoch(partition, spec));
        }
        assertTrue(epoch(partition, OffsetSpec.latest()) > written);
    }

    private static int epoch(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .leaderEpoch()
                .orElseThrow();
    }

    private static TopicPartition topic(String name, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 2).configs(configs)))
                .all()
                .get();
        TopicPartition partition = new TopicPartition(name, 0);
        lead(partition, 1);
        return partition;
    }

    private static void lead(TopicPartition partition, int brokerId) {
        eventually(() -> assertDoesNotThrow(() -> balsa.transferLeadership(
                new dev.balsa.client.TopicPartition(partition.topic(), 0), OptionalInt.of(brokerId))));
    }

    /** Makes the first broker the leader, and writes there. */
    private static PartitionProduceResponse produceAtLeader(
            TopicPartition partition, int version, MemoryRecords batch) {
        return Awaitility.await()
                .atMost(KafkaTestCluster.TIMEOUT)
                .until(
                        () -> {
                            lead(partition, 1);
                            return produce(1, partition.topic(), version, batch).getFirst();
                        },
                        response -> !(Errors.forCode(response.errorCode()).exception() instanceof RetriableException));
    }

    /** Sends one batch each to the first partitions. */
    private static List<PartitionProduceResponse> produce(
            int brokerId, String topic, int version, MemoryRecords... batches) throws IOException {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(IntStream.range(0, batches.length)
                                .mapToObj(i ->
                                        new PartitionProduceData().setIndex(i).setRecords(batches[i]))
                                .toList()));
        try (RawClient client = new RawClient(cluster.kafkaPort(brokerId))) {
            return client.call(request, version, ProduceResponseData.class)
                    .responses()
                    .iterator()
                    .next()
                    .partitionResponses();
        }
    }
}
