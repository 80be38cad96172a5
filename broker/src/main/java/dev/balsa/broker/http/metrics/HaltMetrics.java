package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.replica.HaltRecovery;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;

/** Counts the halts and rebuilds of this broker's replicas. */
public record HaltMetrics(HaltRecovery recovery) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        samples.add(Metric.REPLICA_HALTS, (double) recovery.halts());
        samples.add(Metric.REPLICA_REBUILDS, (double) recovery.rebuilds());
    }
}
