package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.P0;
import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.client.net.ClientClock;
import dev.balsa.proto.v1.Reason;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the memory, time and size limits and their errors. */
class ProducerLimitsTest {
    private static BalsaException failure(Future<RecordMetadata> future) {
        ExecutionException failed = assertThrows(ExecutionException.class, () -> ProducerFixture.get(future));
        return assertInstanceOf(BalsaException.class, failed.getCause());
    }

    private static String message(BalsaException failure) {
        return String.valueOf(failure.getMessage());
    }

    @Test
    void aFullBufferBlocksAndThenFails() throws Exception {
        Map<String, Object> options =
                Map.of(ProducerConfig.BUFFER_MEMORY_CONFIG, 2_000, ProducerConfig.MAX_BLOCK_MS_CONFIG, 1_000);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            AtomicReference<WriteFault> fault = new AtomicReference<>(new WriteFault.Reject(Reason.REASON_THROTTLED));
            cluster.plan((broker, partition, batch) -> fault.get());
            List<Future<RecordMetadata>> taken = new ArrayList<>();
            for (int i = 0; i < 14; i++) {
                taken.add(producer.send(new ProducerRecord<>(TOPIC, "x".repeat(100))));
            }
            BalsaException rejected = failure(producer.send(new ProducerRecord<>(TOPIC, "x".repeat(100))));
            assertInstanceOf(BufferExhaustedException.class, rejected);
            assertTrue(rejected.definitelyNotWritten());
            assertTrue(message(rejected).contains("THROTTLED"), rejected.getMessage());
            fault.set(WriteFault.none());
            for (Future<RecordMetadata> future : taken) {
                ProducerFixture.get(future);
            }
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
        large.join(5_000);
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
        waiting.join(5_000);
        assertEquals(List.of(90), served);
        assertEquals(0, budget.waitingThreads());
    }

    private static Thread waiting(MemoryBudget budget, int bytes, List<Integer> served) {
        Thread thread = new Thread(() -> {
            try {
                if (budget.reserve(bytes, 10_000)) {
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
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 1_500,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 1_500);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            cluster.plan((broker, partition, batch) -> new WriteFault.DropRequest());
            BalsaException failure = failure(producer.send(new ProducerRecord<>(TOPIC, "one")));
            assertInstanceOf(ClientTimeoutException.class, failure);
            assertFalse(failure.definitelyNotWritten());
        }
    }

    /** The backoff exceeds the delivery timeout, so no retry is in flight at expiry. */
    @Test
    void rejectedBatchTimesOutAsNotWritten() {
        Map<String, Object> options = Map.of(
                ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 60_000,
                ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, 60_000,
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 1_500,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 1_500);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            cluster.plan((broker, partition, batch) -> new WriteFault.Reject(Reason.REASON_QUORUM_LOST));
            BalsaException failure = failure(producer.send(new ProducerRecord<>(TOPIC, "one")));
            assertInstanceOf(ClientTimeoutException.class, failure);
            assertTrue(failure.definitelyNotWritten());
            assertTrue(message(failure).contains("QUORUM_LOST"), failure.getMessage());
        }
    }

    /** The expired batch may or may not leave a sequence gap; later records must succeed either way. */
    @Test
    void recordsAfterATimeoutGetThrough() throws Exception {
        for (WriteFault lost : List.of(new WriteFault.DropRequest(), new WriteFault.DropResponse())) {
            Map<String, Object> options = Map.of(
                    ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 1_500,
                    ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 800);
            try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                    BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "zero")));
                cluster.plan((broker, partition, batch) -> lost);
                assertFalse(failure(producer.send(new ProducerRecord<>(TOPIC, "lost")))
                        .definitelyNotWritten());
                cluster.plan((broker, partition, batch) -> WriteFault.none());
                ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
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
        Map<String, Object> options = Map.of(
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 900,
                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 600);
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "zero")));
            cluster.loseWrites(true);
            assertFalse(
                    failure(producer.send(new ProducerRecord<>(TOPIC, "lost"))).definitelyNotWritten());
            cluster.loseWrites(false);
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
            assertEquals(List.of("zero", "one"), cluster.values(P0));
        }
    }

    @Test
    void anUnknownTopicTimesOutWithAdvice() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, 100))) {
            BalsaException failure = failure(producer.send(new ProducerRecord<>("nowhere", "one")));
            assertInstanceOf(ClientTimeoutException.class, failure);
            assertTrue(message(failure).contains("no such topic"), failure.getMessage());
            BalsaException outside = failure(producer.send(new ProducerRecord<>(TOPIC, 7, null, "one")));
            assertTrue(message(outside).contains("has 1 partitions"), outside.getMessage());
        }
    }

    @Test
    void noBrokerTimesOutWithAdvice() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1)) {
            // Kill first: an in-process server that stops during a call throws in the caller's thread.
            cluster.kill(1, null);
            try (BalsaProducer<String, String> producer =
                    ProducerFixture.producer(cluster, Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, 100))) {
                BalsaException failure = failure(producer.send(new ProducerRecord<>(TOPIC, "one")));
                assertTrue(message(failure).contains("bootstrap.servers"), failure.getMessage());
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
        AtomicLong aheadMs = new AtomicLong();
        ClientClock clock = new ClientClock() {
            @Override
            public long nowMs() {
                return ClientClock.SYSTEM.nowMs() + aheadMs.get();
            }

            @Override
            public long wallMs() {
                return ClientClock.SYSTEM.wallMs();
            }
        };
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                BalsaProducer<String, String> producer = ProducerFixture.producer(
                        cluster, Map.of(ProducerConfig.METADATA_MAX_IDLE_CONFIG, 5_000), clock)) {
            cluster.createTopic("other", 1);
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "one")));
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "one")));
            aheadMs.set(4_000);
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "two")));
            int before = cluster.metadataCalls();
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "two")));
            assertEquals(before, cluster.metadataCalls());
            aheadMs.set(10_000);
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "three")));
            // The sender evicts at the end of an iteration, after completing futures. A second response proves that
            // an iteration which saw the new time has ended.
            ProducerFixture.get(producer.send(new ProducerRecord<>("other", "four")));
            ProducerFixture.get(producer.send(new ProducerRecord<>(TOPIC, "three")));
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
                    ProducerFixture.producer(cluster, Map.of(ProducerConfig.LINGER_MS_CONFIG, 10_000));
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
                BalsaProducer<String, String> producer = ProducerFixture.producer(
                        cluster,
                        Map.of(
                                ProducerConfig.LINGER_MS_CONFIG, 60_000,
                                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 120_000))) {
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
