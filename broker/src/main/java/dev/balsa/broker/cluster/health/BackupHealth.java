package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.BackupState;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Judges the backup jobs that the metadata log records. */
public record BackupHealth(BackupState state) {
    /** Keeps a short interval from being missed by every failover. */
    private static final long GRACE_MS = Duration.ofMinutes(5).toMillis();

    /** Returns the most recent backup that ended by itself, if it failed. */
    public Optional<BackupJob> failure() {
        return backups()
                .filter(job -> job.getState() != BackupJobState.BACKUP_JOB_STATE_RUNNING)
                .filter(job -> !job.getError().startsWith("cancelled"))
                .findFirst()
                .filter(job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_FAILED);
    }

    /** Returns whether two intervals have passed since the newest backup or, without one, since the first attempt. */
    boolean isOverdue(long intervalMs, long nowMs) {
        if (intervalMs == 0 || state.scheduledAtMs() == 0) {
            return false;
        }
        long sinceMs = state.latestBackup()
                .map(Backup::getCutTimeMs)
                .orElseGet(
                        () -> backups().mapToLong(BackupJob::getStartTimeMs).reduce(state.scheduledAtMs(), Math::min));
        return (nowMs - sinceMs - GRACE_MS) / 2 > intervalMs;
    }

    private Stream<BackupJob> backups() {
        return state.jobs().stream()
                .map(StoredBackupJob::getJob)
                .filter(job -> job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP);
    }
}
