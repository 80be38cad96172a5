package dev.balsa.broker.backup;

import dev.balsa.broker.metadata.BackupState;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupProtection;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/** Describes the failures of the backup jobs that the metadata log records, with the remedies. */
record BackupFindings(BackupState state) {
    /** Keeps a short interval from being missed by every failover. */
    private static final long GRACE_MS = Duration.ofMinutes(5).toMillis();

    /** Allows for the difference between the clocks of the cluster and of the store. */
    private static final long LOCK_TOLERANCE_MS = Duration.ofHours(1).toMillis();

    /** Describes a failed restore of the cluster or a failed backup, with the remedy. */
    Optional<String> failure() {
        return failedRestore().or(this::failedBackup);
    }

    /** Describes how the locks of the newest backup fall short of the bucket's default retention, with the remedy. */
    Optional<String> unprotected() {
        return state.backups().stream().findFirst().flatMap(manifest -> {
            BackupProtection protection = manifest.getProtection();
            String backup = "backup " + manifest.getBackup().getBackupId();
            long retentionMs = state.scrub().getDefaultRetentionMs();
            String locked = protection.getUntilMs() == 0
                    ? " has objects without a lock"
                    : " is locked only until " + Instant.ofEpochSecond(protection.getUntilMs() / 1_000);
            if (protection.getUnknown()) {
                return Optional.of("the bucket is versioned, but the brokers may not read the locks of " + backup
                        + "; allow s3:GetObjectRetention, and run `balsa backup create`");
            } else if (protection.getIncomplete()) {
                return Optional.of(
                        backup + locked + ", because the store has rejected an extension of the locks of older"
                                + " objects; allow s3:PutObjectRetention, and run `balsa backup create`");
            }
            return retentionMs > 0
                            && protection.getUntilMs()
                                    < manifest.getBackup().getCutTimeMs() + retentionMs - LOCK_TOLERANCE_MS
                    ? Optional.of(backup + locked + ", although the bucket's default retention is "
                            + Duration.ofMillis(retentionMs).toDays() + " days; run `balsa backup create`")
                    : Optional.empty();
        });
    }

    /** Describes the schedule that the last restore of the cluster has left out. Ignore it once a schedule is set. */
    Optional<String> omittedSchedule() {
        return state.jobs().stream()
                .filter(job -> job.getJob().getKind() == BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER)
                .findFirst()
                .filter(job -> !job.getOmittedSchedule().isEmpty()
                        && (job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_COMPLETE
                                || job.getJob().getState() == BackupJobState.BACKUP_JOB_STATE_PARTIAL))
                .map(job -> BackupSchedule.omitted(job.getOmittedSchedule()));
    }

    /** Returns the number of backups that cannot be restored in full. */
    long corruptBackups() {
        return state.backups().stream().filter(state::isCorrupt).count();
    }

    /** The cluster serves clients again, but without the data that they expect. */
    private Optional<String> failedRestore() {
        return state.jobs().stream()
                .filter(job -> !job.getScheduled() && !job.getRestore().getDryRun())
                .map(StoredBackupJob::getJob)
                .findFirst()
                .filter(job -> job.getKind() == BackupJobKind.BACKUP_JOB_KIND_RESTORE_CLUSTER)
                .filter(job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_FAILED && !isCancelled(job))
                .map(job -> "the restore of backup " + job.getBackupId() + " has failed (" + job.getError()
                        + "); restore again, or keep the cluster as it is with `balsa backup create`");
    }

    private Optional<String> failedBackup() {
        return backups()
                .filter(job -> job.getState() != BackupJobState.BACKUP_JOB_STATE_RUNNING && !isCancelled(job))
                .findFirst()
                .filter(job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_FAILED)
                .map(job -> "backup " + job.getBackupId() + " has failed (" + job.getError()
                        + "); correct the cause and run `balsa backup create`");
    }

    private static boolean isCancelled(BackupJob job) {
        return job.getError().startsWith("cancelled");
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
