package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.HOUR_MS;
import static dev.balsa.client.producer.ProducerFixture.P0;
import static dev.balsa.client.producer.ProducerFixture.SKIPPED_MS;
import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static dev.balsa.client.producer.ProducerFixture.awaitRequest;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.TestClock;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.proto.v1.Reason;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory, time and size limits and their errors. */
@Timeout(180)
class ProducerLimitsTest {
    /** A record expires during its second attempt. */
    private static final Map<String, Object> TWO_ATTEMPTS = Map.of(
            ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
            SKIPPED_MS * 3 / 2,
            ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
            SKIPPED_MS);

    private final TestClock clock = new TestClock();

    private static BalsaException failure(Future<RecordMetadata> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> ProducerFixture.get(future));
        return assertInstanceOf(BalsaException.class, failed.getCause());
    }

    private static String message(BalsaException failure) {
        return String.valueOf(failure.getMessage());
    }

    /** Sends a record that gets no response, and lets it expire under {@link #TWO_ATTEMPTS}. */
    private BalsaException expire(FakeCluster cluster, Producer<String, String> producer) {
        Future<RecordMetadata> lost = awaitRequest(cluster, () -> producer.send(new ProducerRecord<>(TOPIC, "lost")));
        int before = cluster.produceRequests();
        clock.skip(SKIPPED_MS);
        Awaitility.await().until(() -> cluster.produceRequests() > before);
        clock.skip(SKIPPED_MS / 2);
        return failure(lost);
    }

    /** Sends a record while the expired one is still in flight, and then lets that request time out. */
    private void sendAfterExpiry(Producer<String, String> producer) throws Exception {
        Future<RecordMetadata> next = producer.send(new ProducerRecord<>(TOPIC, "one"));
        clock.skip(SKIPPED_MS / 2);
        ProducerFixture.get(next);
    }

    /** The advice depends on what has arrived within {@code max.block.ms}, so this repeats the send. */
    private static BalsaException awaitAdvice(
            Producer<String, String> producer, ProducerRecord<String, String> record, String advice) {
        return Awaitility.await()
                .until(
                        () -> failure(producer.send(record)),
                        failure -> message(failure).contains(advice));
    }

    @Test
    void aFullBufferBlocksAndThenFails() throws Exception {
        Map<String, Object> options =
                Map.of(ProducerConfig.BUFFER_MEMORY_CONFIG, 2_000, ProducerConfig.MAX_BLOCK_MS_CONFIG, 200);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            AtomicReference<WriteFault> fault = new AtomicReference<>(new WriteFault.Reject(Reason.REASON_THROTTLED));
            cluster.plan((broker, partition, batch) -> fault.get());
            ProducerFixture.awaitMetadata(producer);
            List<Future<RecordMetadata>> taken = new ArrayList<>();
            for (int i = 0; i < 14; i++) {
                taken.add(producer.send(new ProducerRecord<>(TOPIC, "x".repeat(100))));
            }
            BalsaException rejected = awaitAdvice(producer, new ProducerRecord<>(TOPIC, "x".repeat(100)), "THROTTLED");
            assertInstanceOf(BufferExhaustedException.class, rejected);
            assertTrue(rejected.definitelyNotWritten());
            fault.set(WriteFault.none());
            for (Future<RecordMetadata> future : taken) {
                ProducerFixture.get(future);
            }
            Awaitility.await().until(() -> producer.metrics().get("buffer-available-bytes") == 2_000);
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "after recovery")));
            assertEquals(15, cluster.values(P0).size());
        }
    }

    /** Small records are the worst case, since overhead dominates their size. */
    @Test
    void heapStaysBoundedWithUnresponsiveBroker() throws Exception {
        long bufferBytes = 8 << 20;
        Map<String, Object> options = Map.of(
                ProducerConfig.BUFFER_MEMORY_CONFIG,
                bufferBytes,
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                200,
                ProducerConfig.BATCH_SIZE_CONFIG,
                64 << 10);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 4);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            cluster.plan((broker, partition, batch) -> new WriteFault.DropRequest());
            ProducerFixture.awaitMetadata(producer);
            assertFalse(producer.send(new ProducerRecord<>(TOPIC, "first")).isDone());
            long beforeBytes = liveHeapBytes();
            long startNanos = System.nanoTime();
            Future<RecordMetadata> last = producer.send(new ProducerRecord<>(TOPIC, "0123456789"));
            int taken = 0;
            while (!last.isDone()) {
                taken++;
                last = producer.send(new ProducerRecord<>(TOPIC, "0123456789"));
            }
            BalsaException rejected = failure(last);
            assertInstanceOf(BufferExhaustedException.class, rejected);
            assertTrue(message(rejected).contains("buffer.memory"), message(rejected));
            assertTrue(message(rejected).contains("max.block.ms"), message(rejected));
            assertTrue(rejected.definitelyNotWritten());
            assertTrue(System.nanoTime() - startNanos >= 200_000_000L, "it did not wait");
            assertTrue(taken > 100_000, "took " + taken);
            long heldBytes = liveHeapBytes() - beforeBytes;
            assertTrue(heldBytes < 3 * bufferBytes, taken + " records take " + heldBytes + " bytes");
            producer.close(Duration.ZERO);
        }
    }

    private static long liveHeapBytes() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }

    @Test
    void blockedSendersAreServedInOrder() throws Exception {
        MemoryBudget budget = new MemoryBudget(100, () -> {});
        assertTrue(budget.reserve(80, 0));
        List<Integer> served = java.util.Collections.synchronizedList(new ArrayList<>());
        Thread large = waiting(budget, 90, served);
        Awaitility.await().until(budget::hasWaiters);
        // This would fit, but an earlier thread is waiting.
        assertFalse(budget.reserve(10, 1));
        budget.release(80);
        large.join();
        assertEquals(List.of(90), served);
        assertEquals(10, budget.freeBytes());
        assertFalse(budget.hasWaiters());
    }

    /** Release is lock-free without waiters, but must wake a waiter before its timeout. */
    @Test
    void releaseWakesWaiter() throws Exception {
        MemoryBudget budget = new MemoryBudget(100, () -> {});
        assertTrue(budget.reserve(80, 0));
        List<Integer> served = java.util.Collections.synchronizedList(new ArrayList<>());
        Thread waiting = waiting(budget, 90, served);
        // This takes the lock, so the waiter is known to be parked.
        Awaitility.await().until(() -> budget.waitingThreads() == 1);
        budget.release(80);
        waiting.join();
        assertEquals(List.of(90), served);
        assertEquals(0, budget.waitingThreads());
    }

    private static Thread waiting(MemoryBudget budget, int bytes, List<Integer> served) {
        Thread thread = new Thread(() -> {
            try {
                if (budget.reserve(bytes, HOUR_MS)) {
                    served.add(bytes);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Test
    void missingResponseTimesOutWithUnknownOutcome() {
        Map<String, Object> options = Map.of(
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, SKIPPED_MS,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, SKIPPED_MS);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options, clock)) {
            cluster.plan((broker, partition, batch) -> new WriteFault.DropRequest());
            Future<RecordMetadata> sent =
                    awaitRequest(cluster, () -> producer.send(new ProducerRecord<>(TOPIC, "one")));
            clock.skip(SKIPPED_MS);
            BalsaException failure = failure(sent);
            assertInstanceOf(ClientTimeoutException.class, failure);
            assertFalse(failure.definitelyNotWritten());
        }
    }

    /** The backoff exceeds the delivery timeout, so no retry is in flight at expiry. */
    @Test
    void rejectedBatchTimesOutAsNotWritten() {
        Map<String, Object> options = Map.of(
                ProducerConfig.RETRY_BACKOFF_MS_CONFIG, HOUR_MS,
                ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, HOUR_MS,
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, SKIPPED_MS,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, SKIPPED_MS);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options, clock)) {
            cluster.plan((broker, partition, batch) -> new WriteFault.Reject(Reason.REASON_QUORUM_LOST));
            Future<RecordMetadata> sent = producer.send(new ProducerRecord<>(TOPIC, "one"));
            Awaitility.await().until(() -> producer.metrics().get("response-total") == 1);
            clock.skip(SKIPPED_MS);
            BalsaException failure = failure(sent);
            assertInstanceOf(ClientTimeoutException.class, failure);
            assertTrue(failure.definitelyNotWritten());
            assertTrue(message(failure).contains("QUORUM_LOST"), failure.getMessage());
        }
    }

    /** The expired batch may or may not leave a sequence gap; later records must succeed either way. */
    @Test
    void recordsAfterATimeoutGetThrough() throws Exception {
        for (WriteFault lost : List.of(new WriteFault.DropRequest(), new WriteFault.DropResponse())) {
            try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                    BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, TWO_ATTEMPTS, clock)) {
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "zero")));
                cluster.plan((broker, partition, batch) -> lost);
                assertFalse(expire(cluster, producer).definitelyNotWritten());
                cluster.plan((broker, partition, batch) -> WriteFault.none());
                sendAfterExpiry(producer);
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
                List<String> values = new ArrayList<>(cluster.values(P0));
                values.remove("lost");
                assertEquals(List.of("zero", "one", "two"), values);
            }
        }
    }

    /** The connection that lost the record is still open, and must not be used for the next one. */
    @Test
    void recordAfterTimeoutAvoidsDeadConnection() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, TWO_ATTEMPTS, clock)) {
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "zero")));
            cluster.loseWrites(true);
            assertFalse(expire(cluster, producer).definitelyNotWritten());
            cluster.loseWrites(false);
            sendAfterExpiry(producer);
            assertEquals(List.of("zero", "one"), cluster.values(P0));
        }
    }

    @Test
    void anUnknownTopicTimesOutWithAdvice() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, 100))) {
            BalsaException failure = awaitAdvice(producer, new ProducerRecord<>("nowhere", "one"), "no such topic");
            assertInstanceOf(ClientTimeoutException.class, failure);
            awaitAdvice(producer, new ProducerRecord<>(TOPIC, 7, null, "one"), "has 1 partitions");
        }
    }

    @Test
    void noBrokerTimesOutWithAdvice() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1)) {
            // Kill first: an in-process server that stops during a call throws in the caller's thread.
            cluster.kill(1, null);
            try (BalsaProducer<String, String> producer =
                    ProducerFixture.producer(cluster, Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, 100))) {
                awaitAdvice(producer, new ProducerRecord<>(TOPIC, "one"), "bootstrap.servers");
            }
        }
    }

    @Test
    void discoversNewTopic() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            Thread creator = new Thread(() -> {
                Awaitility.await().until(() -> cluster.metadataCalls() > 2);
                cluster.createTopic("late", 1);
            });
            creator.setDaemon(true);
            creator.start();
            assertEquals(
                    0,
                    ProducerFixture.get(producer.send(new ProducerRecord<>("late", "one")))
                            .offset());
        }
    }

    @Test
    void evictsAndRefetchesIdleTopic() throws Exception {
        String metadataWait = "metadata-wait-time-ns-total";
        Map<String, Object> options = Map.of(
                ProducerConfig.METADATA_MAX_IDLE_CONFIG, 5 * HOUR_MS,
                ProducerConfig.METADATA_MAX_AGE_CONFIG, 24 * HOUR_MS);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options, clock)) {
            cluster.createTopic("other", 1);
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "one")));

            // Counting requests would not show a cache hit, since a slow response also causes one.
            double waited = producer.metrics().get(metadataWait);
            clock.skip(4 * HOUR_MS);
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "two")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
            assertEquals(waited, producer.metrics().get(metadataWait));

            int before = cluster.metadataCalls();
            clock.skip(6 * HOUR_MS);
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "three")));
            // The sender evicts at the end of an iteration, after completing futures. A second response proves that
            // an iteration which saw the new time has ended.
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "four")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "three")));
            assertTrue(producer.metrics().get(metadataWait) > waited);
            assertTrue(cluster.metadataCalls() > before);
            assertEquals(3, cluster.values(P0).size());
        }
    }

    @Test
    void rejectsOversizedRecordsImmediately() {
        Map<String, Object> options =
                Map.of(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 1_000, ProducerConfig.BUFFER_MEMORY_CONFIG, 500);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            AtomicReference<@Nullable Exception> reported = new AtomicReference<>();
            Future<RecordMetadata> future = producer.send(
                    new ProducerRecord<>(TOPIC, "x".repeat(1_000)), (metadata, failure) -> reported.set(failure));
            assertInstanceOf(RecordTooLargeException.class, failure(future));
            assertInstanceOf(RecordTooLargeException.class, reported.get());
            BalsaException buffer = failure(producer.send(new ProducerRecord<>(TOPIC, "x".repeat(600))));
            assertTrue(message(buffer).contains("buffer.memory"));
        }
    }

    @Test
    void retriesAreCounted() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.RETRIES_CONFIG, 2))) {
            List<Integer> tries = new ArrayList<>();
            cluster.plan((broker, partition, batch) -> {
                tries.add(1);
                return new WriteFault.Reject(Reason.REASON_THROTTLED);
            });
            assertEquals(
                    "THROTTLED",
                    failure(producer.send(new ProducerRecord<>(TOPIC, "one"))).reason());
            assertEquals(3, tries.size());
        }
    }

    @Test
    void wrongClusterIsFatal() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            cluster.plan((broker, partition, batch) -> new WriteFault.Reject(Reason.REASON_WRONG_CLUSTER));
            assertEquals(
                    "WRONG_CLUSTER",
                    failure(producer.send(new ProducerRecord<>(TOPIC, "one"))).reason());
            Awaitility.await()
                    .untilAsserted(() -> assertThrows(
                            BalsaException.class, () -> producer.send(new ProducerRecord<>(TOPIC, "two"))));
        }
    }

    @Test
    void closeFlushesThenRejectsSends() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2)) {
            BalsaProducer<String, String> producer =
                    ProducerFixture.producer(cluster, Map.of(ProducerConfig.LINGER_MS_CONFIG, HOUR_MS));
            List<Future<RecordMetadata>> futures = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                futures.add(producer.send(new ProducerRecord<>(TOPIC, i % 2, null, Integer.toString(i))));
            }
            producer.close();
            for (Future<RecordMetadata> future : futures) {
                assertTrue(future.isDone());
                ProducerFixture.get(future);
            }
            assertThrows(IllegalStateException.class, () -> producer.send(new ProducerRecord<>(TOPIC, "late")));
            producer.close();
        }
    }

    @Test
    void closeWithZeroTimeoutFailsPendingRecords() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1)) {
            BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of());
            cluster.plan((broker, partition, batch) -> new WriteFault.DropRequest());
            Future<RecordMetadata> future = producer.send(new ProducerRecord<>(TOPIC, "one"));
            producer.close(Duration.ZERO);
            assertTrue(future.isDone());
            failure(future);
        }
    }

    @Test
    void flushOverridesLinger() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.LINGER_MS_CONFIG, HOUR_MS))) {
            Future<RecordMetadata> future = producer.send(new ProducerRecord<>(TOPIC, "one"));
            assertFalse(future.isDone());
            producer.flush();
            assertTrue(future.isDone());
            ProducerFixture.get(future);
        }
    }

    @Test
    void callbacksMayThrowButNotFlush() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, Map.of())) {
            AtomicReference<RuntimeException> rejected = new AtomicReference<>();
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one"), (metadata, failure) -> {
                try {
                    producer.flush();
                } catch (IllegalStateException e) {
                    rejected.set(e);
                    throw e;
                }
            }));
            assertInstanceOf(IllegalStateException.class, rejected.get());
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
        }
    }
}
