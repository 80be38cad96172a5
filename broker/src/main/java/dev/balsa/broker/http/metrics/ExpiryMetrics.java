package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.health.RetentionHealth;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.replication.time.MajorityClock;

/** Reports the evidence that retention and expiry depend on: the clocks and the topic options. */
public record ExpiryMetrics(RetentionHealth retention) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        MajorityClock.Status clock = retention.clock().status();
        samples.add(Metric.CLOCK_SKEW_SECONDS, clock.skewMs() / 1e3);
        samples.add(Metric.CLOCK_JUMP_SECONDS, clock.jumpMs() / 1e3);
        samples.add(Metric.RETENTION_PAUSED, retention.isPaused() ? 1 : 0);
    }
}
