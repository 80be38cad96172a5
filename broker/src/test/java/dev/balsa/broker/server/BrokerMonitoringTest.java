package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BrokerMonitoringTest {
    private record PolledSource(Runnable onPoll) implements MetricSource {
        @Override
        public void collect(Samples samples) {}

        @Override
        public void poll(Executor thread) {
            onPoll.run();
        }
    }

    @Test
    void sourceThatThrowsDoesNotStopThePolling() {
        AtomicInteger polls = new AtomicInteger();
        var failing = new PolledSource(() -> {
            throw new IllegalStateException("a bug in the source");
        });

        BrokerMonitoring.poll(List.of(failing, new PolledSource(polls::incrementAndGet)), Runnable::run);

        assertEquals(1, polls.get());
    }
}
