package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.health.BrokerReport;
import java.util.function.Supplier;

/** Reports the evidence that retention and expiry depend on: the clocks and the topic options. */
public record ExpiryMetrics(Supplier<BrokerReport.Expiry> expiry) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        BrokerReport.Expiry current = expiry.get();
        samples.add(Metric.CLOCK_SKEW_SECONDS, current.clock().skewMs() / 1e3);
        samples.add(Metric.CLOCK_JUMP_SECONDS, current.clock().jumpMs() / 1e3);
        samples.add(Metric.RETENTION_PAUSED, current.isRetentionPaused() ? 1 : 0);
    }
}
