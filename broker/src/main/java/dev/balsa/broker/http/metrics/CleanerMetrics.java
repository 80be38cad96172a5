package dev.balsa.broker.http.metrics;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.compaction.CleanerStats;
import dev.balsa.broker.partition.compaction.LogCleaner;

/** Reports the activity of the log cleaner. */
public record CleanerMetrics(LogCleaner cleaner) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        CleanerStats stats = cleaner.stats();
        samples.add(Metric.LOG_CLEANER_PASSES, (double) stats.passes());
        samples.add(Metric.LOG_CLEANER_BYTES, (double) stats.readBytes(), "read");
        samples.add(Metric.LOG_CLEANER_BYTES, (double) stats.writtenBytes(), "written");
        samples.add(Metric.LOG_CLEANER_BYTES, (double) stats.copiedBytes(), "copied");
        samples.add(Metric.LOG_CLEANER_BACKLOG_OFFSETS, (double) stats.backlogOffsets());
        samples.add(Metric.LOG_CLEANER_FAILED_REPLICAS, stats.failures().size());
    }
}
