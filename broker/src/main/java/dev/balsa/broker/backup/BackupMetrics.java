package dev.balsa.broker.backup;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.tiering.TieringHealth;

/** Reports the backups, and the corruption that the scrub or the reads of tiered records have found. */
public record BackupMetrics(BackupDependencies broker, TieringHealth tiering) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        MetadataImage image = broker.metadata().image();
        var backups = new BackupFindings(image.backups());
        long nowMs = broker.clusterClock().now().estimateMs();
        long intervalMs = BackupSchedule.of(image, broker.config()).intervalMs();
        int lostPartitions = new ScrubFindings(image.backups()).lostRecords().size();
        samples.add(
                Metric.TIERED_CORRUPT_REPLICAS,
                Math.max(tiering.corruptReplicas().size(), lostPartitions));
        samples.add(
                Metric.BACKUP_AGE_SECONDS,
                image.backups()
                        .latestBackup()
                        .map(backup -> Math.max(0, nowMs - backup.getCutTimeMs()) / 1e3)
                        .orElse(Double.POSITIVE_INFINITY));
        samples.add(Metric.BACKUP_FAILED, backups.failure().isPresent() ? 1 : 0);
        samples.add(Metric.BACKUPS_CORRUPT, (double) backups.corruptBackups());
        samples.add(Metric.BACKUP_UNPROTECTED, backups.unprotected().isPresent() ? 1 : 0);
        samples.add(Metric.BACKUP_OVERDUE, backups.isOverdue(intervalMs, nowMs) ? 1 : 0);
    }
}
