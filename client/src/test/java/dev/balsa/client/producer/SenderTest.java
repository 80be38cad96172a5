package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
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
                BrokerChannels channels = new BrokerChannels(cluster.channels())) {
            Sender sender = sender(cluster, channels);
            DeliveryFuture delivery = append();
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
                BrokerChannels channels = new BrokerChannels(cluster.channels())) {
            Sender sender = sender(cluster, channels);
            accumulator.beginFlush();
            DeliveryFuture delivery = append();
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

    private DeliveryFuture append() {
        return accumulator.append(TOPIC, 0, new OutgoingRecord(0, null, new byte[1], List.of(), null));
    }

    private Sender sender(FakeCluster cluster, BrokerChannels channels) {
        ProducerSettings settings = ProducerSettings.of(
                ProducerConfig.TABLE.read(Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrap())),
                NOPLogger.NOP_LOGGER);
        return new Sender(
                settings,
                clock,
                new Random(1),
                inbox,
                channels,
                channels,
                metadata,
                accumulator,
                budget,
                metrics,
                "test");
    }
}
