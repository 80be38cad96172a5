package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.health.ObjectStoreHealth;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.objectstore.ObjectStoreStats;

/** Reports this broker's use of the object store. */
public record ObjectStoreMetrics(int brokerId, ObjectStoreHealth health) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        ObjectStoreStats stats = health.objects().stats();
        samples.add(Metric.OBJECT_STORE_REQUESTS, (double) stats.requests());
        samples.add(Metric.OBJECT_STORE_ERRORS, (double) stats.errors());
        samples.add(Metric.OBJECT_STORE_BYTES, (double) stats.bytesRead(), "read");
        samples.add(Metric.OBJECT_STORE_BYTES, (double) stats.bytesWritten(), "written");
        samples.add(Metric.OBJECT_STORE_UNAVAILABLE, health.failure(brokerId).isPresent() ? 1 : 0);
    }
}
