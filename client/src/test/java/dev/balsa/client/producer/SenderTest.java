package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.proto.v1.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.helpers.NOPLogger;

/** Steps the sender on the test thread with a manual clock. */
class SenderTest {
    private static final long HOUR_MS = 3_600_000;

    private long timeMs;
    private final ClientClock clock = new ClientClock() {
        @Override
        public long nowMs() {
            return timeMs;
        }

        @Override
        public long wallMs() {
            return timeMs;
        }
    };
    private final Inbox inbox = new Inbox();
    private final MetadataCache metadata = new MetadataCache();
    private final ProducerMetrics metrics = new ProducerMetrics();
    private final MemoryBudget budget = new MemoryBudget(1 << 20, inbox::wake);
    private final BatchAccumulator accumulator =
            new BatchAccumulator(new BatchSize(1 << 10, 1 << 20), clock, budget, metrics, inbox::wake);

    /** Sockets are read only between iterations. */
    @Test
    void slowCallbackDefersTimeoutsToNextIteration() {
        try (FakeCluster cluster = new FakeCluster(1);
                ClientNetwork network = cluster.network()) {
            Sender sender = sender(cluster, network, "none");
            DeliveryFuture delivery = append(0);
            sender.runOnce();

            inbox.execute(() -> timeMs += HOUR_MS);
            sender.runOnce();
            assertFalse(delivery.isDone());

            sender.runOnce();
            assertTrue(delivery.isDone());
        }
    }

    @Test
    void slowCallbackDoesNotDeferTopicEviction() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                ClientNetwork network = cluster.network()) {
            Sender sender = sender(cluster, network, "none");
            accumulator.beginFlush();
            DeliveryFuture delivery = append(0);
            await().pollInSameThread().until(() -> {
                sender.runOnce();
                return delivery.isDone();
            });
            assertTrue(metadata.partitionCount(TOPIC) > 0);

            inbox.execute(() -> timeMs += HOUR_MS);
            sender.runOnce();
            assertFalse(metadata.partitionCount(TOPIC) > 0);
        }
    }

    /** Nothing would refresh or evict the topic again. */
    @Test
    void lateResponseDoesNotRestoreAnEvictedTopic() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                ClientNetwork network = cluster.network()) {
            cluster.createTopic("other", 1);
            Sender sender = sender(cluster, network, "none");
            sender.awaitTopic(TOPIC);
            runUntil(sender, () -> metadata.partitionCount(TOPIC) > 0);
            sender.stopAwaitingTopic(TOPIC);

            // The broker cannot respond while this thread holds the lock.
            synchronized (cluster) {
                timeMs += 1_000;
                sender.awaitTopic("other");
                sender.runOnce();
                timeMs += HOUR_MS;
                sender.runOnce();
                assertEquals(0, metadata.partitionCount(TOPIC));
            }
            runUntil(sender, () -> metadata.partitionCount("other") > 0);
            assertEquals(0, metadata.partitionCount(TOPIC));
        }
    }

    /** A {@code send} gives up after {@code max.block.ms}, either before or after the sender has sent the request. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void topicOfAnAbandonedLookupIsFetchedAndRefreshed(boolean wasRequested) {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                ClientNetwork network = cluster.network()) {
            Sender sender = sender(cluster, network, "none");
            sender.awaitTopic(TOPIC);
            if (wasRequested) {
                sender.runOnce();
            }
            sender.stopAwaitingTopic(TOPIC);
            runUntil(sender, () -> metadata.partitionCount(TOPIC) == 1);

            cluster.createTopic(TOPIC, 2);
            timeMs += HOUR_MS;
            DeliveryFuture delivery = append(0);
            accumulator.beginFlush();
            runUntil(sender, () -> delivery.isDone() && metadata.partitionCount(TOPIC) == 2);
        }
    }

    /** Further requests could create the topic long after its {@code send} has failed. */
    @Test
    void missingTopicIsNotRequestedAgainWithoutAWaiter() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                ClientNetwork network = cluster.network()) {
            Sender sender = sender(cluster, network, "none");
            sender.awaitTopic("missing");
            sender.stopAwaitingTopic("missing");
            runUntil(sender, () -> metadata.changes() > 0);

            cluster.createTopic("missing", 1);
            timeMs += 1_000;
            sender.awaitTopic(TOPIC);
            runUntil(sender, () -> metadata.partitionCount(TOPIC) > 0);
            assertEquals(0, metadata.partitionCount("missing"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retriesAreBoundedUntilTheOverloadEndsOrTheLeaderChanges(boolean failsOver) throws Exception {
        int partitions = 500;
        AtomicInteger attempts = new AtomicInteger();
        try (FakeCluster cluster = ProducerFixture.cluster(2, partitions);
                ClientNetwork network = cluster.network()) {
            IntStream.range(0, partitions).forEach(i -> cluster.moveLeader(new TopicPartition(TOPIC, i), 1));
            cluster.plan((broker, partition, batch) -> {
                attempts.incrementAndGet();
                return new WriteFault.Reject(Reason.REASON_THROTTLED);
            });
            Sender sender = sender(cluster, network, "none");
            accumulator.beginFlush();
            List<DeliveryFuture> deliveries =
                    IntStream.range(0, partitions).mapToObj(this::append).toList();
            runUntil(sender, () -> attempts.get() >= partitions && hasAllResponses());
            for (int second = 0; second <= 5; second++) {
                timeMs += 1_000;
                int allowed = partitions + 100 + 10 * second;
                runUntil(sender, () -> attempts.get() >= allowed && hasAllResponses());
                assertEquals(allowed, attempts.get());
            }

            cluster.plan((broker, partition, batch) -> WriteFault.none());
            if (failsOver) {
                IntStream.range(0, partitions).forEach(i -> cluster.moveLeader(new TopicPartition(TOPIC, i), 2));
            }
            // This time earns only ten retries.
            timeMs += 1_000;
            runUntil(sender, () -> deliveries.stream().allMatch(DeliveryFuture::isDone));
            for (DeliveryFuture delivery : deliveries) {
                assertEquals(0, delivery.get().offset());
            }
        }
    }

    @Test
    void compressedBatchesGrowWhileNoneCanBeSent() {
        try (FakeCluster cluster = ProducerFixture.cluster(1, 1);
                ClientNetwork network = cluster.network()) {
            Sender sender = sender(cluster, network, "lz4");
            String topic = "later";
            List<DeliveryFuture> deliveries = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                deliveries.add(accumulator.append(topic, 0, new OutgoingRecord(0, null, new byte[1], List.of(), null)));
                timeMs += 100;
                sender.runOnce();
            }
            cluster.createTopic(topic, 1);
            await().pollInSameThread().until(() -> {
                timeMs += 20;
                sender.runOnce();
                return deliveries.stream().allMatch(DeliveryFuture::isDone);
            });
            assertEquals(2, cluster.batches(new TopicPartition(topic, 0)));
        }
    }

    private boolean hasAllResponses() {
        return metrics.snapshot(budget, 0).get("requests-in-flight") == 0;
    }

    private static void runUntil(Sender sender, BooleanSupplier condition) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofMinutes(1))
                .until(() -> {
                    sender.runOnce();
                    return condition.getAsBoolean();
                });
    }

    private DeliveryFuture append(int partition) {
        return accumulator.append(TOPIC, partition, new OutgoingRecord(0, null, new byte[1], List.of(), null));
    }

    private Sender sender(FakeCluster cluster, ClientNetwork network, String compression) {
        ProducerSettings settings = ProducerSettings.of(
                ProducerConfig.TABLE.read(Map.of(
                        ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                        cluster.bootstrap(),
                        ProducerConfig.COMPRESSION_TYPE_CONFIG,
                        compression)),
                NOPLogger.NOP_LOGGER);
        return new Sender(
                settings,
                clock,
                new Random(1),
                inbox,
                network.newChannels(),
                network.newChannels(),
                metadata,
                accumulator,
                budget,
                metrics,
                "test");
    }
}
