package dev.balsa.broker.metadata;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.BackupsChanged;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the metadata log knows about backups and restores. The object store has the list of backups.
 *
 * @param revision grows with every change
 * @param jobs the recent ones, newest first; only the first can be running
 * @param latest this cluster's newest backup
 * @param deleted the ids of recently deleted or abandoned backups, whose manifests a delayed upload can bring back
 * @param scheduledAtMs the cluster time from which the schedule's interval counts, or 0
 * @param storeId names the marker of the cluster's object store; empty until a store is marked
 * @param damaged objects that a verification has found missing or corrupt, and that the newest backup may need
 */
public record BackupState(
        long revision,
        List<StoredBackupJob> jobs,
        Optional<BackupManifest> latest,
        List<String> deleted,
        long scheduledAtMs,
        String storeId,
        List<StoredObject> damaged) {
    public static final BackupState INITIAL =
            new BackupState(0, List.of(), Optional.empty(), List.of(), 0, "", List.of());

    private static final int MAX_JOBS = 16;
    private static final long RESTORE_RETRY_MS = 500;
    private static final int MAX_DELETED = 256;
    private static final int MAX_DAMAGED = 16;

    public BackupState {
        jobs = List.copyOf(jobs);
        deleted = List.copyOf(deleted);
        damaged = List.copyOf(damaged);
    }

    public Optional<StoredBackupJob> running() {
        return jobs.isEmpty() || jobs.getFirst().getJob().getState() != BackupJobState.BACKUP_JOB_STATE_RUNNING
                ? Optional.empty()
                : Optional.of(jobs.getFirst());
    }

    public Optional<StoredBackupJob> job(String jobId) {
        return jobs.stream()
                .filter(job -> job.getJob().getJobId().equals(jobId))
                .findFirst();
    }

    public Optional<StoredBackupJob> runningRestore() {
        return running().filter(StoredBackupJob::hasRestore);
    }

    /** Whether a running restore creates, or has created, this topic. That of a whole cluster covers every name. */
    public boolean isRestoring(String topic) {
        StoredBackupJob job = runningRestore().orElse(null);
        return job != null
                && (job.getRestore().getTopic().isEmpty()
                        || restoredName(job.getRestore()).equals(topic));
    }

    /** Returns the retriable error for a client that uses a topic during its restore, and otherwise null. */
    public @Nullable Failure restoreInProgress(String topic) {
        return isRestoring(topic)
                ? Failure.of(
                                ErrorReason.NO_LEADER,
                                "backup " + jobs.getFirst().getJob().getBackupId()
                                        + " is being restored; retry when that has ended")
                        .withRetryAfterMs(RESTORE_RETRY_MS)
                : null;
    }

    /** The name that a single topic is restored under. */
    public static String restoredName(RestoreBackupRequest request) {
        return request.getNewName().isEmpty() ? request.getTopic() : request.getNewName();
    }

    public Optional<Backup> latestBackup() {
        return latest.map(BackupManifest::getBackup);
    }

    /** @throws FailureException {@code BACKUP_IN_PROGRESS} if a job is running */
    public void requireIdle() throws FailureException {
        if (running().isPresent()) {
            BackupJob job = jobs.getFirst().getJob();
            String verb = job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP ? "taken" : "restored";
            throw Failure.of(
                            ErrorReason.BACKUP_IN_PROGRESS,
                            "backup " + job.getBackupId() + " is being " + verb + "; retry when that has ended")
                    .toException();
        }
    }

    /**
     * Adds a job, unless one with its id exists.
     *
     * @throws FailureException if another job is running, or the backup to restore has been deleted
     */
    public BackupState started(StoredBackupJob job) throws FailureException {
        if (job(job.getJob().getJobId()).isPresent()) {
            return this;
        }
        requireIdle();
        if (deleted.contains(job.getJob().getBackupId())) {
            throw Failure.of(
                            ErrorReason.BACKUP_NOT_FOUND,
                            "backup " + job.getJob().getBackupId() + " has been deleted; see `balsa backup list`")
                    .toException();
        }
        return new BackupState(
                revision + 1, prepend(job, jobs, MAX_JOBS), latest, deleted, scheduledAtMs, storeId, damaged);
    }

    /** Replaces the job that has the same id. */
    public BackupState withJob(StoredBackupJob changed) {
        List<StoredBackupJob> after = jobs.stream()
                .map(job -> job.getJob().getJobId().equals(changed.getJob().getJobId()) ? changed : job)
                .toList();
        return new BackupState(revision + 1, after, latest, deleted, scheduledAtMs, storeId, damaged);
    }

    public BackupState withLatest(Optional<BackupManifest> manifest) {
        return latest.equals(manifest)
                ? this
                : new BackupState(revision + 1, jobs, manifest, deleted, scheduledAtMs, storeId, damaged);
    }

    public BackupState withDeleted(String backupId) {
        return deleted.contains(backupId)
                ? this
                : new BackupState(
                        revision + 1,
                        jobs,
                        latest,
                        prepend(backupId, deleted, MAX_DELETED),
                        scheduledAtMs,
                        storeId,
                        damaged);
    }

    public BackupState withScheduledAt(long timeMs) {
        return new BackupState(revision + 1, jobs, latest, deleted, timeMs, storeId, damaged);
    }

    public BackupState withStoreId(String id) {
        return new BackupState(revision + 1, jobs, latest, deleted, scheduledAtMs, id, damaged);
    }

    /** Keeps only the first few, which suffice to tell that a backup is damaged. */
    public BackupState withDamaged(List<StoredObject> objects) {
        List<StoredObject> kept = objects.stream().distinct().limit(MAX_DAMAGED).toList();
        return kept.equals(damaged)
                ? this
                : new BackupState(revision + 1, jobs, latest, deleted, scheduledAtMs, storeId, kept);
    }

    static BackupState of(BackupsChanged message) {
        return new BackupState(
                message.getRevision(),
                message.getJobsList(),
                message.hasLatest() ? Optional.of(message.getLatest()) : Optional.empty(),
                message.getDeletedList(),
                message.getScheduledAtMs(),
                message.getStoreId(),
                message.getDamagedList());
    }

    BackupsChanged toMessage() {
        var message = BackupsChanged.newBuilder()
                .setRevision(revision)
                .addAllJobs(jobs)
                .addAllDeleted(deleted)
                .addAllDamaged(damaged)
                .setScheduledAtMs(scheduledAtMs)
                .setStoreId(storeId);
        latest.ifPresent(message::setLatest);
        return message.build();
    }

    private static <T> List<T> prepend(T first, List<T> rest, int max) {
        return Stream.concat(Stream.of(first), rest.stream()).limit(max).toList();
    }
}
