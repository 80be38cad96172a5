package dev.balsa.broker.http.metrics;

import dev.balsa.broker.cluster.health.BrokerReport;
import dev.balsa.broker.cluster.health.ObjectStoreMonitor;
import dev.balsa.broker.backup.ScrubFindings;
import dev.balsa.broker.objectstore.ObjectStoreStats;
import dev.balsa.broker.partition.common.TieringStatus;

/** Reports the object store, tiered storage and backups. */
public record ObjectStoreMetrics(ObjectStoreMonitor monitor) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        ObjectStoreStats stats = monitor.objects().stats();
        BrokerReport.Store report = monitor.report();
        samples.add(Metric.OBJECT_STORE_REQUESTS, (double) stats.requests());
        samples.add(Metric.OBJECT_STORE_ERRORS, (double) stats.errors());
        samples.add(Metric.OBJECT_STORE_BYTES, (double) stats.bytesRead(), "read");
        samples.add(Metric.OBJECT_STORE_BYTES, (double) stats.bytesWritten(), "written");
        samples.add(Metric.OBJECT_STORE_UNAVAILABLE, report.failure().isEmpty() ? 0 : 1);

        long remoteBytes = 0;
        long lagBytes = 0;
        long lagMs = 0;
        for (TieringStatus leader : monitor.leaders()) {
            remoteBytes += leader.remoteBytes();
            lagBytes += leader.uploadLagBytes();
            lagMs = Math.max(lagMs, leader.uploadLagMs());
        }
        samples.add(Metric.TIERED_REMOTE_BYTES, (double) remoteBytes);
        samples.add(Metric.TIERED_UPLOAD_LAG_BYTES, (double) lagBytes);
        samples.add(Metric.TIERED_UPLOAD_LAG_SECONDS, lagMs / 1e3);
        samples.add(
                Metric.TIERED_CORRUPT_REPLICAS,
                Math.max(
                        report.corruptReplicas(),
                        new ScrubFindings(monitor.metadata().image().backups())
                                .lostRecords()
                                .size()));

        samples.add(
                Metric.BACKUP_AGE_SECONDS,
                monitor.backupAge().map(age -> age.toMillis() / 1e3).orElse(Double.POSITIVE_INFINITY));
        samples.add(Metric.BACKUP_FAILED, monitor.backups().failure().isPresent() ? 1 : 0);
        samples.add(Metric.BACKUPS_DAMAGED, (double) monitor.backups().damagedBackups());
        samples.add(Metric.BACKUP_UNPROTECTED, monitor.backups().unprotected().isPresent() ? 1 : 0);
        samples.add(Metric.BACKUP_OVERDUE, report.isBackupOverdue() ? 1 : 0);
    }
}
