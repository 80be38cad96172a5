package dev.balsa.broker.backup;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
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
        // Every backup shares the tiered objects, so a full one does not replace those.
        boolean isParentDamaged =
                state.damaged().stream().map(StoredObject::getKey).anyMatch(ObjectKeys::isBackupData);
        return state.started(StoredBackupJob.newBuilder()
                .setJob(job)
                .setScheduled(isScheduled)
                .setParentId(
                        isFull || isParentDamaged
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
        return state.withJob(job.build()).withDeleted(backupId);
    }

    /** @throws FailureException if the running job needs the backup's objects */
    static BackupState delete(BackupState state, String backupId, BackupCatalog.Listing own) throws FailureException {
        if (state.running()
                .filter(job -> job.getParentId().equals(backupId)
                        || job.getJob().getBackupId().equals(backupId))
                .isPresent()) {
            state.requireIdle();
        }
        BackupState after = state.withDeleted(backupId);
        return isLatest(state, backupId) ? after.withLatest(own.newest(after)) : after;
    }

    /** The list is bounded, and the findings in an older backup must not displace those in the newest. */
    static BackupState addDamage(BackupState state, String backupId, List<StoredObject> found) {
        List<StoredObject> damaged = new ArrayList<>(state.damaged());
        damaged.addAll(isLatest(state, backupId) ? 0 : damaged.size(), found);
        return state.withDamaged(damaged);
    }

    private static boolean isLatest(BackupState state, String backupId) {
        return state.latestBackup()
                .filter(latest -> latest.getBackupId().equals(backupId))
                .isPresent();
    }
}
