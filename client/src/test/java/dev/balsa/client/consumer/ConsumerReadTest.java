package dev.balsa.client.consumer;

import static dev.balsa.client.consumer.ConsumerFixture.LONG;
import static dev.balsa.client.consumer.ConsumerFixture.P0;
import static dev.balsa.client.consumer.ConsumerFixture.P1;
import static dev.balsa.client.consumer.ConsumerFixture.SHORT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests fetching, seeking and the prefetch budget. */
class ConsumerReadTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 200, 50 << 20})
    void returnsEachRecordOnceInOrder(int fetchMaxBytes) {
        Map<String, Object> options = Map.of(
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG,
                fetchMaxBytes,
                ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
                Math.min(fetchMaxBytes, 300),
                ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
                7);
        try (FakeCluster cluster = ConsumerFixture.cluster(3, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            ConsumerFixture.write(cluster, P0, 0, 30);
            ConsumerFixture.write(cluster, P1, 0, 30);
            consumer.assign(List.of(P0, P1));
            List<ConsumerRecord<String, String>> records = ConsumerFixture.read(consumer, 180);
            for (int partition = 0; partition < 2; partition++) {
                int wanted = partition;
                List<ConsumerRecord<String, String>> own =
                        records.stream().filter(r -> r.partition() == wanted).toList();
                assertEquals(ConsumerFixture.numbers(0, 90), ConsumerFixture.values(own));
                assertEquals(
                        ConsumerFixture.numbers(0, 90),
                        own.stream().map(r -> Long.toString(r.offset())).toList());
            }
            assertTrue(consumer.poll(SHORT).isEmpty());
            assertEquals(90, consumer.position(P0));
        }
    }

    @Test
    void idleBrokerDoesNotMonopolizeBudget() {
        try (FakeCluster cluster = ConsumerFixture.cluster(2, 2);
                BalsaConsumer<String, String> consumer =
                        ConsumerFixture.consumer(cluster, Map.of(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 1))) {
            ConsumerFixture.write(cluster, P1, 0, 10);
            consumer.assign(List.of(P0, P1));
            assertEquals(ConsumerFixture.numbers(0, 30), ConsumerFixture.values(ConsumerFixture.read(consumer, 30)));
        }
    }

    /** A second fetch is not sent if the in-flight one has used up the budget. */
    @Test
    void inFlightFetchesCountAgainstBudget() {
        Map<String, Object> options = Map.of(
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 500,
                ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 25_000);
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            cluster.holdFetches();
            consumer.assign(List.of(P0));
            Awaitility.await().pollInSameThread().until(() -> {
                consumer.poll(SHORT);
                return cluster.fetchesInFlight() == 1;
            });
            consumer.assign(List.of(P0, P1));
            assertEquals(0, consumer.position(P1));
            for (int i = 0; i < 5; i++) {
                consumer.poll(SHORT);
                assertEquals(1, cluster.fetchesInFlight());
            }
        }
    }

    /** The idle broker gets the first fetch, and its long poll outlasts the test. */
    @Test
    void idleBrokerDoesNotBlockOthers() {
        Map<String, Object> options = Map.of(
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 500,
                ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 25_000);
        try (FakeCluster cluster = ConsumerFixture.cluster(2, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            cluster.holdFetches();
            ConsumerFixture.write(cluster, P0, 0, 20);
            consumer.assign(List.of(P0, P1));
            consumer.pause(List.of(P0));
            Awaitility.await().pollInSameThread().until(() -> {
                consumer.poll(SHORT);
                return cluster.fetchesInFlight() == 1;
            });
            consumer.resume(List.of(P0));
            assertEquals(ConsumerFixture.numbers(0, 60), ConsumerFixture.values(ConsumerFixture.read(consumer, 60)));
        }
    }

    /** With a full budget no fetch is in flight, so the broker holds no resources for the consumer. */
    @Test
    void slowConsumerStopsFetching() {
        Map<String, Object> options = Map.of(
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 500,
                ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1,
                ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 25_000);
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            cluster.holdFetches();
            ConsumerFixture.write(cluster, P0, 0, 100);
            consumer.assign(List.of(P0));
            ConsumerFixture.read(consumer, 5);
            Awaitility.await().until(() -> cluster.fetchesInFlight() == 0);
            assertEquals(ConsumerFixture.numbers(5, 295), ConsumerFixture.values(ConsumerFixture.read(consumer, 295)));
            // Fetching resumes once the buffer is drained.
            consumer.poll(SHORT);
            Awaitility.await().until(() -> cluster.fetchesInFlight() == 1);
        }
    }

    @Test
    void honorsMaxPollRecords() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer =
                        ConsumerFixture.consumer(cluster, Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 4))) {
            ConsumerFixture.write(cluster, P0, 0, 10);
            ConsumerFixture.write(cluster, P1, 0, 10);
            consumer.assign(List.of(P0, P1));
            for (int i = 0; i < 10; i++) {
                ConsumerRecords<String, String> records = consumer.poll(LONG);
                assertTrue(records.count() <= 4, records.count() + " records");
            }
        }
    }

    @Test
    void seeksWithinBatch() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            ConsumerFixture.write(cluster, P0, 0, 4);
            consumer.assign(List.of(P0));
            consumer.seek(P0, 7);
            assertEquals(ConsumerFixture.numbers(7, 5), ConsumerFixture.values(ConsumerFixture.read(consumer, 5)));
            consumer.seek(P0, 1);
            assertEquals(1, consumer.position(P0));
            assertEquals(ConsumerFixture.numbers(1, 11), ConsumerFixture.values(ConsumerFixture.read(consumer, 11)));
            consumer.seekToBeginning(List.of());
            assertEquals(0, consumer.position(P0));
            consumer.seekToEnd(List.of(P0));
            assertEquals(12, consumer.position(P0));
            assertTrue(consumer.poll(SHORT).isEmpty());
            ConsumerFixture.write(cluster, P0, 12, 1);
            assertEquals(ConsumerFixture.numbers(12, 3), ConsumerFixture.values(ConsumerFixture.read(consumer, 3)));
        }
    }

    @Test
    void firstAndLastOffsetsAreKnownWithoutAssignment() {
        try (FakeCluster cluster = ConsumerFixture.cluster(2, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            ConsumerFixture.write(cluster, P0, 0, 4);
            cluster.logStart(P0, 3);
            assertEquals(Map.of(P0, 12L, P1, 0L), consumer.endOffsets(List.of(P0, P1)));
            assertEquals(Map.of(P0, 3L, P1, 0L), consumer.beginningOffsets(List.of(P0, P1)));
        }
    }

    @Test
    void findsOffsetsByTimestamp() {
        try (FakeCluster cluster = ConsumerFixture.cluster(2, 3);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            ConsumerFixture.write(cluster, P0, 0, 4);
            ConsumerFixture.write(cluster, P1, 100, 1);
            TopicPartition empty = new TopicPartition(ConsumerFixture.TOPIC, 2);
            cluster.logStart(P0, 4);
            for (long wanted = 0; wanted < 14; wanted++) {
                Map<TopicPartition, @Nullable OffsetAndTimestamp> found =
                        consumer.offsetsForTimes(Map.of(P0, 1_000 + wanted, P1, 1_101L, empty, 0L));
                long first = Math.max(wanted, 4);
                assertEquals(
                        first < 12 ? new OffsetAndTimestamp(first, 1_000 + first, Optional.of(1)) : null,
                        found.get(P0),
                        "" + wanted);
                assertEquals(new OffsetAndTimestamp(1, 1_101, Optional.of(1)), found.get(P1));
                assertTrue(found.containsKey(empty));
                assertEquals(null, found.get(empty));
            }
        }
    }

    @Test
    void pauseAndResumeLoseNoRecords() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            ConsumerFixture.write(cluster, P0, 0, 2);
            ConsumerFixture.write(cluster, P1, 100, 2);
            consumer.assign(List.of(P0, P1));
            consumer.pause(List.of(P0));
            assertEquals(Set.of(P0), consumer.paused());
            assertEquals(ConsumerFixture.numbers(100, 6), ConsumerFixture.values(ConsumerFixture.read(consumer, 6)));
            assertTrue(consumer.poll(SHORT).isEmpty());
            consumer.resume(List.of(P0));
            assertEquals(ConsumerFixture.numbers(0, 6), ConsumerFixture.values(ConsumerFixture.read(consumer, 6)));
        }
    }

    @Test
    void pausedBuffersDoNotCountAgainstBudget() {
        Map<String, Object> options =
                Map.of(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 500, ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            ConsumerFixture.write(cluster, P0, 0, 2);
            consumer.assign(List.of(P0, P1));
            assertEquals(ConsumerFixture.numbers(0, 1), ConsumerFixture.values(ConsumerFixture.read(consumer, 1)));
            consumer.pause(List.of(P0));
            ConsumerFixture.write(cluster, P1, 100, 2);
            assertEquals(ConsumerFixture.numbers(100, 6), ConsumerFixture.values(ConsumerFixture.read(consumer, 6)));
            consumer.resume(List.of(P0));
            assertEquals(ConsumerFixture.numbers(1, 5), ConsumerFixture.values(ConsumerFixture.read(consumer, 5)));
        }
    }

    @Test
    void longPollReturnsNewRecordsImmediately() throws Exception {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> consumer =
                        ConsumerFixture.consumer(cluster, Map.of(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 10_000))) {
            cluster.holdFetches();
            consumer.assign(List.of(P0));
            assertEquals(0, consumer.position(P0));
            Thread writer = new Thread(() -> ConsumerFixture.write(cluster, P0, 0, 1));
            writer.start();
            assertEquals(ConsumerFixture.numbers(0, 3), ConsumerFixture.values(ConsumerFixture.read(consumer, 3)));
            writer.join();
        }
    }

    @Test
    void preservesKeysHeadersAndTombstones() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            cluster.append(P0, RoundTrips.batchOfEveryShape());
            consumer.assign(List.of(P0));
            RoundTrips.check(ConsumerFixture.read(consumer, RoundTrips.COUNT));
        }
    }

    @Test
    void wakeupEndsAWaitFromAnotherThread() throws Exception {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            consumer.assign(List.of(P0));
            AtomicReference<@Nullable RuntimeException> thrown = new AtomicReference<>();
            Thread reader = new Thread(() -> {
                try {
                    consumer.poll(LONG);
                } catch (RuntimeException e) {
                    thrown.set(e);
                }
            });
            reader.start();
            Awaitility.await().until(() -> cluster.metadataCalls() > 0);
            assertThrows(ConcurrentModificationException.class, consumer::paused);
            consumer.wakeup();
            reader.join();
            assertTrue(thrown.get() instanceof WakeupException, String.valueOf(thrown.get()));
            assertTrue(consumer.poll(SHORT).isEmpty());
        }
    }

    @Test
    void retainedPartitionsKeepPositions() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of())) {
            ConsumerFixture.write(cluster, P0, 0, 2);
            ConsumerFixture.write(cluster, P1, 0, 2);
            consumer.assign(List.of(P0));
            ConsumerFixture.read(consumer, 6);
            consumer.assign(List.of(P0, P1));
            assertEquals(Set.of(P0, P1), consumer.assignment());
            assertEquals(
                    6,
                    ConsumerFixture.read(consumer, 6).stream()
                            .filter(record -> record.partition() == 1)
                            .count());
            consumer.assign(List.of(P1));
            assertThrows(IllegalStateException.class, () -> consumer.seek(P0, 1));
            assertFalse(consumer.assignment().contains(new TopicPartition("other", 0)));
        }
    }

    @Test
    void throwsAfterClose() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 1)) {
            BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, Map.of());
            assertThrows(IllegalStateException.class, () -> consumer.poll(SHORT));
            consumer.close();
            consumer.close();
            assertThrows(IllegalStateException.class, () -> consumer.poll(SHORT));
        }
    }
}
