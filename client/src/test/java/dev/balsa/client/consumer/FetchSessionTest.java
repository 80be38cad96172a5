package dev.balsa.client.consumer;

import static dev.balsa.client.consumer.ConsumerFixture.P0;
import static dev.balsa.client.consumer.ConsumerFixture.P1;
import static dev.balsa.client.consumer.ConsumerFixture.SHORT;
import static dev.balsa.client.consumer.ConsumerFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.TestClock;
import dev.balsa.proto.v1.FetchRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the consumer's fetch sessions and follower reads. */
class FetchSessionTest {
    /** {@link #establish} makes them endless. */
    private static final Map<String, ?> LONG_POLLS = Map.of(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 25_000);

    @Test
    void requestsListOnlyChangedPartitions() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 200);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, LONG_POLLS)) {
            establish(cluster, consumer, 200);
            int before = cluster.fetchSessions().listedPartitions();
            for (int i = 1; i <= 10; i++) {
                roundTrip(cluster, consumer, new TopicPartition(TOPIC, i), 0);
            }
            assertTrue(cluster.fetchSessions().listedPartitions() - before <= 10);
        }
    }

    @Test
    @Tag("full") // The consumer allows the closing request only half a second.
    void closeEndsSession() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 200)) {
            try (BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, LONG_POLLS)) {
                establish(cluster, consumer, 200);
            }
            awaitCached(cluster, 0);
        }
    }

    @Test
    void seekAndResumeDoNotWaitForLongPoll() {
        try (FakeCluster cluster = ConsumerFixture.cluster(1, 2);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, LONG_POLLS)) {
            establish(cluster, consumer, 2);
            consumer.pause(List.of(P1));
            roundTrip(cluster, consumer, P0, 3);
            awaitCached(cluster, 1);
            consumer.resume(List.of(P1));
            roundTrip(cluster, consumer, P1, 0);
            consumer.seek(P0, 1);
            assertEquals(ConsumerFixture.numbers(1, 5), ConsumerFixture.values(ConsumerFixture.read(consumer, 5)));
        }
    }

    @Test
    void responseDoesNotApplyToLaterOffset() {
        FetchSession session = FetchSession.incremental(new FetchRoute("broker:1", false), 0);
        AssignedPartition partition = new AssignedPartition(P0, "id", true);
        session.add(partition, 0);
        session.onResponse(session.stamp(FetchRequest.newBuilder()), 7, false);
        long beforeSeek = session.stamp(FetchRequest.newBuilder());
        partition.seek(5);
        session.add(partition, 0);
        long afterSeek = session.stamp(FetchRequest.newBuilder());
        assertNull(session.find(P0, beforeSeek));
        assertNotNull(session.find(P0, afterSeek));

        session.onResponse(beforeSeek, 7, true);
        assertFalse(session.maySend(), "the waiting request is about to repeat the records");
    }

    @Test
    void idlePartitionIsNotVisited() {
        Assignment assignment = new Assignment();
        AssignedPartition partition = new AssignedPartition(P0, "id", true);
        assignment.add(partition);
        partition.seek(0);
        partition.demandRecords();
        FetchSession session = FetchSession.incremental(new FetchRoute("broker:1", false), 0);
        session.add(partition, 0);
        assignment.deactivateIdle();
        assertEquals(List.of(), assignment.active());
        session.end();
        assertEquals(List.of(partition), assignment.active());
    }

    /** The leader keeps naming the follower, as it does if only the client has lost contact. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsFromFollowerUntilItFails(boolean frozen) {
        Map<String, ?> options = Map.of(ConsumerConfig.CLIENT_RACK_CONFIG, "2");
        // A follower that seems slow would be given up too early.
        TestClock clock = new TestClock();
        clock.setSlow(true);
        try (FakeCluster cluster = ConsumerFixture.cluster(2, 1);
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options, clock)) {
            consumer.assign(List.of(P0));
            roundTrip(cluster, consumer, P0, 0);
            assertEquals(2, cluster.fetchSessions().lastSource());
            clock.setSlow(false);
            if (frozen) {
                cluster.freeze(2);
            } else {
                cluster.kill(2, null);
            }
            roundTrip(cluster, consumer, P0, 3);
            roundTrip(cluster, consumer, P0, 6);
        }
    }

    @ParameterizedTest
    @CsvSource({"'', 50000000", "'', 2000", "2, 50000000", "2, 2000"})
    void neverSkipsOrRepeats(String rack, int budgetBytes) {
        long seed = Long.getLong("seed", 1);
        System.out.println("-Dseed=" + seed);
        Random random = new Random(seed);
        List<TopicPartition> partitions = partitions(6);
        int[] ends = new int[partitions.size()];
        int[] positions = new int[partitions.size()];
        Map<String, ?> options =
                Map.of(ConsumerConfig.CLIENT_RACK_CONFIG, rack, ConsumerConfig.FETCH_MAX_BYTES_CONFIG, budgetBytes);
        try (FakeCluster cluster = ConsumerFixture.cluster(2, partitions.size());
                BalsaConsumer<String, String> consumer = ConsumerFixture.consumer(cluster, options)) {
            consumer.assign(partitions);
            for (int step = 0; step < 1_000; step++) {
                int index = random.nextInt(partitions.size());
                TopicPartition partition = partitions.get(index);
                switch (random.nextInt(20)) {
                    case 0 -> cluster.fetchSessions().evictAll(random.nextInt(4) == 0);
                    case 1 -> cluster.fetchSessions().loseNextResponse();
                    case 2 -> cluster.moveLeader(partition, 1 + random.nextInt(2));
                    case 3 -> consumer.pause(List.of(partition));
                    case 4, 5 -> consumer.resume(partitions);
                    case 6 -> {
                        consumer.assign(partitions.stream()
                                .filter(other -> !other.equals(partition))
                                .toList());
                        consumer.assign(partitions);
                        positions[index] = 0;
                    }
                    case 7, 8, 9 -> {
                        positions[index] = random.nextInt(ends[index] + 1);
                        consumer.seek(partition, positions[index]);
                    }
                    default -> {
                        cluster.append(partition, ConsumerFixture.batch(0, 3));
                        ends[index] += 3;
                    }
                }
                check(consumer.poll(Duration.ofMillis(random.nextInt(2))), positions);
            }
            consumer.resume(partitions);
            while (!Arrays.equals(ends, positions)) {
                check(ConsumerFixture.read(consumer, 1), positions);
            }
            assertTrue(consumer.poll(SHORT).isEmpty());
        }
    }

    private static void check(Iterable<ConsumerRecord<String, String>> records, int[] positions) {
        records.forEach(record -> assertEquals(positions[record.partition()]++, record.offset()));
    }

    private static List<TopicPartition> partitions(int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(TOPIC, index))
                .toList();
    }

    private static void establish(FakeCluster cluster, BalsaConsumer<String, String> consumer, int count) {
        cluster.holdFetches();
        consumer.assign(partitions(count));
        roundTrip(cluster, consumer, P0, 0);
        awaitCached(cluster, count);
    }

    private static void awaitCached(FakeCluster cluster, int count) {
        Awaitility.await().until(() -> cluster.fetchSessions().cachedPartitions() == count);
    }

    private static void roundTrip(
            FakeCluster cluster, BalsaConsumer<String, String> consumer, TopicPartition partition, int from) {
        ConsumerFixture.write(cluster, partition, from, 1);
        assertEquals(ConsumerFixture.numbers(from, 3), ConsumerFixture.values(ConsumerFixture.read(consumer, 3)));
    }
}
