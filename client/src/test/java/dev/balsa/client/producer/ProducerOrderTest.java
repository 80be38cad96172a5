package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.HOUR_MS;
import static dev.balsa.client.producer.ProducerFixture.P0;
import static dev.balsa.client.producer.ProducerFixture.SKIPPED_MS;
import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.TestClock;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.client.net.ClientClock;
import dev.balsa.proto.v1.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that, under faults, a partition's records are written once and acknowledged in send order. */
class ProducerOrderTest {
    private static final List<Reason> REJECTIONS = List.of(
            Reason.REASON_NO_LEADER,
            Reason.REASON_THROTTLED,
            Reason.REASON_QUORUM_LOST,
            Reason.REASON_CORRUPT_BATCH,
            Reason.REASON_STALE_LEADER_EPOCH);

    /** Injects a fault into about one write in eight, up to a limit. */
    private static WriteFault.Plan faults(long seed, FakeCluster cluster, int limit, boolean definiteOnly) {
        Random random = new Random(seed);
        AtomicInteger count = new AtomicInteger();
        return (broker, partition, batch) -> {
            if (random.nextInt(8) != 0 || count.incrementAndGet() > limit) {
                return WriteFault.none();
            }
            return switch (random.nextInt(definiteOnly ? 2 : 6)) {
                case 0 -> new WriteFault.Reject(REJECTIONS.get(random.nextInt(REJECTIONS.size())));
                case 1 -> {
                    cluster.moveLeader(partition, 1 + random.nextInt(3));
                    yield new WriteFault.Reject(Reason.REASON_NOT_LEADER);
                }
                case 2 -> new WriteFault.WriteAndReset();
                case 3 -> new WriteFault.Reset();
                case 4 -> new WriteFault.WriteAndFail(Reason.REASON_COMMIT_TIMEOUT);
                default -> new WriteFault.WriteAndFail(Reason.REASON_LEADERSHIP_LOST);
            };
        };
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void writesOnceInOrderUnderRandomFaults(long seed) throws Exception {
        Map<String, Object> options = new HashMap<>();
        options.put(ProducerConfig.BATCH_SIZE_CONFIG, 120);
        options.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1 + (int) (seed % 5));
        options.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, seed % 2 == 0 ? "none" : "gzip");
        run(seed, options, ClientClock.SYSTEM, false, "key");
    }

    /** Batches are large enough to be pooled, and the total is several times {@code buffer.memory}. */
    @ParameterizedTest
    @ValueSource(longs = {21, 22, 23, 24})
    void writesOnceInOrderWithPooledArrays(long seed) throws Exception {
        Map<String, Object> options =
                Map.of(ProducerConfig.BATCH_SIZE_CONFIG, 12_000, ProducerConfig.BUFFER_MEMORY_CONFIG, 200_000);
        run(seed, options, ClientClock.SYSTEM, false, "key".repeat(200));
    }

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13})
    void rejectionsPreserveOrderWithoutIdempotence(long seed) throws Exception {
        // The producer gives up on a former leader that is silent for a second, and may then write a record twice.
        TestClock clock = new TestClock();
        clock.setSlow(true);
        run(
                seed,
                Map.of(
                        ProducerConfig.BATCH_SIZE_CONFIG, 120,
                        ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 0,
                        ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false,
                        ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 8),
                clock,
                true,
                "key");
    }

    private static void run(long seed, Map<String, Object> options, ClientClock clock, boolean definiteOnly, String key)
            throws Exception {
        int partitions = 4;
        int records = 600;
        try (FakeCluster cluster = ProducerFixture.cluster(3, partitions);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options, clock)) {
            cluster.plan(faults(seed, cluster, 120, definiteOnly));
            Map<Integer, List<Long>> acknowledged = new HashMap<>();
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < records; i++) {
                for (int p = 0; p < partitions; p++) {
                    List<Long> offsets =
                            acknowledged.computeIfAbsent(p, none -> Collections.synchronizedList(new ArrayList<>()));
                    futures.add(producer.send(
                            new ProducerRecord<>(TOPIC, p, key, Integer.toString(i)),
                            (metadata, failure) -> offsets.add(metadata.offset())));
                }
            }
            producer.flush();
            for (int i = 0; i < futures.size(); i++) {
                RecordMetadata metadata = ProducerFixture.get(futures.get(i));
                assertEquals(i / partitions, metadata.offset(), "seed " + seed);
            }
            for (int p = 0; p < partitions; p++) {
                String where = "seed " + seed + " partition " + p;
                assertEquals(ProducerFixture.numbers(records), cluster.values(new TopicPartition(TOPIC, p)), where);
                List<Long> offsets = List.copyOf(acknowledged.get(p));
                assertEquals(offsets.stream().sorted().toList(), offsets, where);
                assertEquals(records, offsets.size(), where);
            }
        }
    }

    @Test
    void retryAfterLostResponseIsDeduplicated() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            AtomicInteger writes = new AtomicInteger();
            cluster.plan((broker, partition, batch) ->
                    writes.incrementAndGet() == 1 ? new WriteFault.WriteAndReset() : WriteFault.none());
            RecordMetadata metadata = ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
            assertTrue(metadata.duplicate());
            assertEquals(0, metadata.offset());
            assertEquals(Acks.QUORUM, metadata.reached());
            assertEquals(List.of("one"), cluster.values(P0));
            assertEquals(1, cluster.duplicates(P0));
        }
    }

    /** An invalid batch in a full pipeline fails no other batch and leaves no sequence gap. */
    @Test
    void invalidBatchFailsAlone() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.BATCH_SIZE_CONFIG, 1))) {
            AtomicInteger writes = new AtomicInteger();
            cluster.plan((broker, partition, batch) -> writes.incrementAndGet() == 5
                    ? new WriteFault.Reject(Reason.REASON_INVALID_RECORD)
                    : WriteFault.none());
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                futures.add(producer.send(new ProducerRecord<>(TOPIC, 0, null, Integer.toString(i))));
            }
            int failed = 0;
            List<String> expected = ProducerFixture.numbers(40);
            for (int i = 0; i < futures.size(); i++) {
                try {
                    ProducerFixture.get(futures.get(i));
                } catch (ExecutionException e) {
                    BalsaException failure = assertInstanceOf(BalsaException.class, e.getCause());
                    assertEquals("INVALID_RECORD", failure.reason());
                    assertTrue(failure.definitelyNotWritten());
                    expected.remove(Integer.toString(i));
                    failed++;
                }
            }
            assertEquals(1, failed);
            assertEquals(expected, cluster.values(P0));
            assertEquals(0, cluster.duplicates(P0));
        }
    }

    /**
     * Batches after a rejected one are rejected too, often in the same response, which must not consume their retries.
     */
    @Test
    void successorOfRejectedBatchKeepsItsRetries() throws Exception {
        Map<String, Object> options = Map.of(
                ProducerConfig.BATCH_SIZE_CONFIG,
                1,
                ProducerConfig.RETRIES_CONFIG,
                1,
                ProducerConfig.RETRY_BACKOFF_MS_CONFIG,
                1);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            Set<Integer> seen = ConcurrentHashMap.newKeySet();
            cluster.plan((broker, partition, batch) -> seen.add(batch.baseSequence())
                    ? new WriteFault.Reject(Reason.REASON_THROTTLED)
                    : WriteFault.none());
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                futures.add(producer.send(new ProducerRecord<>(TOPIC, 0, null, Integer.toString(i))));
            }
            for (int i = 0; i < futures.size(); i++) {
                assertEquals(i, ProducerFixture.get(futures.get(i)).offset());
            }
        }
    }

    /** The expired batch is still in the network when the next one is written. */
    @Test
    void delayedBatchIsFenced() throws Exception {
        TestClock clock = new TestClock();
        Map<String, Object> options = Map.of(
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                SKIPPED_MS,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
                SKIPPED_MS);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 2);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options, clock)) {
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, 0, null, "zero")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, 1, null, "zero")));
            AtomicReference<ByteBuffer> inFlight = new AtomicReference<>();
            cluster.plan((broker, partition, batch) -> {
                inFlight.set(batch.bytes());
                return new WriteFault.DropRequest();
            });
            Future<RecordMetadata> late = producer.send(new ProducerRecord<>(TOPIC, 0, null, "late"));
            Awaitility.await().until(() -> inFlight.get() != null);
            clock.skip(SKIPPED_MS);
            assertFalse(failure(late).definitelyNotWritten());
            Map<Integer, List<Integer>> written = new ConcurrentHashMap<>();
            cluster.plan((broker, partition, batch) -> {
                written.put(partition.partition(), List.of((int) batch.producerEpoch(), batch.baseSequence()));
                return WriteFault.none();
            });
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, 0, null, "one")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, 1, null, "one")));
            assertEquals(Reason.REASON_PRODUCER_FENCED, cluster.deliverLate(P0, inFlight.get()));
            assertEquals(List.of("zero", "one"), cluster.values(P0));
            assertEquals(Map.of(0, List.of(1, 0), 1, List.of(0, 1)), written, "other partitions keep their epoch");
        }
    }

    /** A delayed copy could arrive before the new epoch fences it, so resending would risk a duplicate. */
    @Test
    void ambiguousBatchIsNotResentInNewEpoch() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            AtomicInteger writes = new AtomicInteger();
            cluster.plan((broker, partition, batch) -> switch (writes.incrementAndGet()) {
                case 1 -> new WriteFault.Reset();
                case 2 -> new WriteFault.Reject(Reason.REASON_OUT_OF_ORDER_SEQUENCE);
                default -> WriteFault.none();
            });
            assertFalse(failure(producer.send(new ProducerRecord<>(TOPIC, "doubtful")))
                    .definitelyNotWritten());
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "next")));
            assertEquals(List.of("next"), cluster.values(P0));
        }
    }

    @Test
    void aProducerWithoutEpochsLeftGetsAnotherId() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1)) {
            cluster.firstEpoch(Short.MAX_VALUE);
            Set<Long> ids = ConcurrentHashMap.newKeySet();
            cluster.plan((broker, partition, batch) -> {
                ids.add(batch.producerId());
                return WriteFault.none();
            });
            try (BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
                cluster.forgetProducers(P0);
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "three")));
                assertEquals(List.of("one", "two", "three"), cluster.values(P0));
                assertEquals(2, ids.size());
            }
        }
    }

    @Test
    void bumpsEpochAfterProducerStateExpires() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
            cluster.forgetProducers(P0);
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "three")));
            assertEquals(List.of("one", "two", "three"), cluster.values(P0));
        }
    }

    /** The batch fails after three epoch bumps; the fourth lets the next batch succeed. */
    @Test
    void repeatedSequenceErrorsFailOneBatch() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            cluster.plan((broker, partition, batch) -> batch.producerEpoch() <= 3
                    ? new WriteFault.Reject(Reason.REASON_OUT_OF_ORDER_SEQUENCE)
                    : WriteFault.none());
            assertEquals(
                    "OUT_OF_ORDER_SEQUENCE",
                    failure(producer.send(new ProducerRecord<>(TOPIC, "one"))).reason());
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
        }
    }

    private static BalsaException failure(Future<RecordMetadata> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> ProducerFixture.get(future));
        return assertInstanceOf(BalsaException.class, failed.getCause());
    }

    @Test
    void splitsOversizedBatch() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.LINGER_MS_CONFIG, HOUR_MS))) {
            cluster.maxBatchBytes(300);
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                futures.add(producer.send(new ProducerRecord<>(TOPIC, 0, null, Integer.toString(i))));
            }
            producer.flush();
            for (int i = 0; i < futures.size(); i++) {
                assertEquals(i, ProducerFixture.get(futures.get(i)).offset());
            }
            assertEquals(ProducerFixture.numbers(100), cluster.values(P0));
            assertTrue(cluster.batches(P0) > 2);
        }
    }

    @Test
    void aRecordTooLargeForTheBrokerFails() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            cluster.maxBatchBytes(300);
            BalsaException failure = failure(producer.send(new ProducerRecord<>(TOPIC, "x".repeat(400))));
            assertEquals("RECORD_TOO_LARGE", failure.reason());
            assertTrue(failure.definitelyNotWritten());
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "short")));
        }
    }
}
