package dev.balsa.broker.backup;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/** Starts and deletes backups in the metadata, for clients and for the schedule. */
final class BackupChanges {
    private static final DateTimeFormatter ID_TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-", Locale.ROOT).withZone(ZoneOffset.UTC);

    private BackupChanges() {}

    /**
     * Returns a running job with a new backup id.
     *
     * @param requestId empty to generate the job's id
     */
    static BackupJob newJob(BackupDependencies broker, String requestId) {
        long nowMs = broker.clusterClock().now().estimateMs();
        UUID random = broker.ids().get();
        return BackupJob.newBuilder()
                .setJobId(requestId.isEmpty() ? random.toString() : requestId)
                .setKind(BackupJobKind.BACKUP_JOB_KIND_BACKUP)
                .setState(BackupJobState.BACKUP_JOB_STATE_RUNNING)
                .setBackupId(ID_TIME.format(Instant.ofEpochMilli(nowMs))
                        + HexFormat.of().toHexDigits(random.hashCode()))
                .setStartTimeMs(nowMs)
                .setPhase("starting")
                .build();
    }

    static BackupState start(MetadataImage image, BackupJob job, boolean isScheduled, boolean isFull)
            throws FailureException {
        BackupState state = image.backups();
        if (image.isStoreFrozen()) {
            throw new FailureException(ErrorReason.OBJECT_STORE_NOT_CONFIGURED, DynamicOptions.FROZEN_MESSAGE);
        }
        if (state.backups().size() >= BackupState.MAX_BACKUPS) {
            throw FailureException.invalid("the cluster has " + BackupState.MAX_BACKUPS
                    + " backups, which is the limit; delete some with `balsa backup delete`");
        }
        return state.started(StoredBackupJob.newBuilder()
                .setJob(job)
                .setScheduled(isScheduled)
                .setParentId(
                        isFull
                                ? ""
                                : state.latestBackup().map(Backup::getBackupId).orElse(""))
                .setFencedDirectories(image.fenced().size())
                .build());
    }

    static boolean isBeingTaken(BackupState state, String backupId) {
        return state.running()
                .filter(job -> !job.hasRestore() && job.getJob().getBackupId().equals(backupId))
                .isPresent();
    }

    /** Fails the job that takes the backup, if there is one. */
    static BackupState cancel(BackupState state, String backupId) {
        if (!isBeingTaken(state, backupId)) {
            return state;
        }
        StoredBackupJob.Builder job = state.jobs().getFirst().toBuilder();
        job.getJobBuilder()
                .setState(BackupJobState.BACKUP_JOB_STATE_FAILED)
                .clearPhase()
                .setError("cancelled by an administrator");
        return state.withJob(job.build()).withAbandoned(backupId);
    }

    /** Whether the running job needs the backup's objects. */
    static boolean isInUse(BackupState state, String backupId) {
        return state.running()
                .filter(job -> job.getParentId().equals(backupId)
                        || job.getJob().getBackupId().equals(backupId))
                .isPresent();
    }

    /** @throws FailureException if the backup is in use */
    static BackupState delete(BackupState state, String backupId) throws FailureException {
        if (isInUse(state, backupId)) {
            state.requireIdle();
        }
        return state.withDeleted(backupId);
    }

    /** Adds backups that were found in the store. They count as corrupt until the scrub has seen their objects. */
    static BackupState adopt(BackupState state, List<BackupManifest> found) {
        BackupState after = state;
        for (BackupManifest manifest : found) {
            BackupState added = after.backups().size() < BackupState.MAX_BACKUPS ? after.withFound(manifest) : after;
            if (added.revision() != after.revision()) {
                after = added.withScrub(scrub -> ScrubChanges.addCorruptBackup(scrub, manifest));
            }
        }
        return after;
    }
}
