package dev.balsa.bench.overload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.bench.cluster.Client;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FloodTest {
    private final HeldProducer first = new HeldProducer();
    private final HeldProducer second = new HeldProducer();
    private final Flood flood = new Flood(List.of(first, second), "t", 3);

    @Test
    void offersItsRateWithoutAcknowledgements() {
        flood.offer(1, 50);
        for (int tick = 0; tick < 200; tick++) {
            flood.tick(0);
        }
        assertEquals(50, first.held.size());
        assertEquals(0, second.held.size());
    }

    @Test
    void aFullProducerDropsRecordsAndNeverSendsThemLater() {
        flood.saturate(1);
        flood.tick(0);
        flood.tick(0);
        assertEquals(3 * Flood.PENDING_PER_PARTITION, first.held.size());

        while (!first.held.isEmpty()) {
            first.held.remove().accept(new IOException("expired"));
        }
        flood.offer(1, 200);
        flood.tick(0);
        assertEquals(1, first.held.size());
        assertEquals(3 * Flood.PENDING_PER_PARTITION, flood.failures());
        assertEquals(0, flood.takeLatencies().getTotalCount());
    }

    private static final class HeldProducer implements Client.Producer {
        final Queue<Consumer<@Nullable Exception>> held = new ArrayDeque<>();

        @Override
        public void send(
                String topic,
                @Nullable Integer partition,
                byte @Nullable [] key,
                byte[] value,
                Consumer<@Nullable Exception> done) {
            held.add(done);
        }

        @Override
        public void beginTransaction() {}

        @Override
        public void commitTransaction() {}

        @Override
        public void close(Duration timeout) {}
    }
}
