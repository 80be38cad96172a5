package dev.balsa.broker.metadata;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.BackupsChanged;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.internal.v1.ScrubState;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.LostRange;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the metadata log knows about backups, restores and the scrub. A backup exists until its deletion is committed
 * here, whatever the object store lists.
 *
 * @param revision grows with every change
 * @param jobs the recent ones, newest first; only the first can be running
 * @param backups this cluster's, newest first
 * @param deleted the ids of recently deleted or abandoned backups, newest first
 * @param deleting those of them whose manifests have yet to be removed
 * @param abandoned those of them that were never complete, and whose manifests a delayed upload can still create
 * @param returned the ids of the backups that have come back after their deletion
 * @param scheduledAtMs the cluster time from which the schedule's interval counts, or 0
 * @param storeId names the marker of the cluster's object store; empty until a store is marked
 */
public record BackupState(
        long revision,
        List<StoredBackupJob> jobs,
        List<BackupManifest> backups,
        List<String> deleted,
        List<String> deleting,
        List<String> abandoned,
        List<String> returned,
        long scheduledAtMs,
        String storeId,
        ScrubState scrub) {
    public static final BackupState INITIAL = of(BackupsChanged.getDefaultInstance());

    /** Every change writes the whole list to the metadata log, at about 250 bytes per backup. */
    public static final int MAX_BACKUPS = 4_000;

    private static final int MAX_JOBS = 16;
    private static final int MAX_LOST_OF_OLD_JOB = 10;
    private static final long RESTORE_RETRY_MS = 500;
    private static final int MAX_DELETED = 256;

    public BackupState {
        jobs = List.copyOf(jobs);
        backups = List.copyOf(backups);
        deleted = List.copyOf(deleted);
        deleting = List.copyOf(deleting);
        abandoned = List.copyOf(abandoned);
        returned = List.copyOf(returned);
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

    /** Excludes a dry run. */
    public Optional<StoredBackupJob> runningRestore() {
        return running().filter(job -> job.hasRestore() && !job.getRestore().getDryRun());
    }

    /** The failed restore whose users, ACLs, quotas and options are still being removed. */
    public Optional<StoredBackupJob> rollingBack() {
        return jobs.stream()
                .limit(1)
                .filter(job -> running().isEmpty() && job.getAddedSettingsCount() > 0)
                .findFirst();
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

    public Optional<BackupManifest> backup(String backupId) {
        return backups.stream()
                .filter(manifest -> manifest.getBackup().getBackupId().equals(backupId))
                .findFirst();
    }

    public Optional<Backup> latestBackup() {
        return backups.stream().findFirst().map(this::describe);
    }

    /** Adds to one of this cluster's backups what the scrub knows about it. */
    public Backup describe(BackupManifest manifest) {
        return manifest.getBackup().toBuilder()
                .setScheduled(manifest.getBackup().getScheduled() && !hasReturned(manifest))
                .setCondition(
                        isCorrupt(manifest)
                                ? BackupCondition.BACKUP_CONDITION_CORRUPT
                                : BackupCondition.BACKUP_CONDITION_INTACT)
                .build();
    }

    /** The backups that count for the schedule. It would delete one that has come back again at once. */
    public List<BackupManifest> prunable() {
        return backups.stream().filter(manifest -> !hasReturned(manifest)).toList();
    }

    private boolean hasReturned(BackupManifest manifest) {
        return returned.contains(manifest.getBackup().getBackupId());
    }

    /** Whether a manifest with this id is to be removed from the store. Any other one is that of a backup. */
    public boolean isUnwanted(String backupId) {
        return deleting.contains(backupId) || abandoned.contains(backupId);
    }

    public boolean isCorrupt(BackupManifest manifest) {
        return affects(scrub.getOverflow(), manifest)
                || scrub.getFindingsList().stream().anyMatch(finding -> affects(finding, manifest));
    }

    /** Whether the backup cannot be restored in full because of the finding. */
    public static boolean affects(ObjectCorruption finding, BackupManifest manifest) {
        return finding.getLastSequence() > 0
                && finding.getFirstSequence() <= manifest.getSequence()
                && manifest.getSequence() <= finding.getLastSequence();
    }

    /** @throws FailureException {@code BACKUP_IN_PROGRESS} if a job is running */
    public void requireIdle() throws FailureException {
        if (running().isPresent() || rollingBack().isPresent()) {
            BackupJob job = jobs.getFirst().getJob();
            String verb = job.getKind() == BackupJobKind.BACKUP_JOB_KIND_BACKUP ? "taken" : "restored";
            throw new FailureException(
                    ErrorReason.BACKUP_IN_PROGRESS,
                    "backup " + job.getBackupId() + " is being " + verb + "; retry when that has ended");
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
        if (deleted.contains(job.getJob().getBackupId())
                && job.getRestore().getSourceUrl().isEmpty()) {
            throw new FailureException(
                    ErrorReason.BACKUP_NOT_FOUND,
                    "backup " + job.getJob().getBackupId() + " has been deleted; see `balsa backup list`");
        }
        List<StoredBackupJob> older = jobs.stream().map(BackupState::abbreviate).toList();
        return with(next -> next.clearJobs().addAllJobs(prepend(job, older, MAX_JOBS)));
    }

    private static StoredBackupJob abbreviate(StoredBackupJob job) {
        List<LostRange> lost = job.getJob().getLostList();
        return job.toBuilder()
                .setJob(job.getJob().toBuilder()
                        .clearLost()
                        .addAllLost(lost.subList(0, Math.min(lost.size(), MAX_LOST_OF_OLD_JOB))))
                .build();
    }

    /** Replaces the job that has the same id. */
    public BackupState withJob(StoredBackupJob changed) {
        List<StoredBackupJob> after = jobs.stream()
                .map(job -> job.getJob().getJobId().equals(changed.getJob().getJobId()) ? changed : job)
                .toList();
        return with(next -> next.clearJobs().addAllJobs(after));
    }

    /** Adds a backup, unless it is known or deleted. */
    public BackupState withBackup(BackupManifest manifest) {
        String backupId = manifest.getBackup().getBackupId();
        if (backup(backupId).isPresent() || deleted.contains(backupId)) {
            return this;
        }
        List<BackupManifest> after = Stream.concat(Stream.of(manifest), backups.stream())
                .sorted(Comparator.comparingLong(BackupManifest::getSequence).reversed())
                .toList();
        return with(next -> next.clearBackups().addAllBackups(after));
    }

    /**
     * Adds a backup that was found in the store, unless it is known or unwanted. One that is older than a known one has
     * been deleted too, since a forced recovery loses only the newest.
     */
    public BackupState withFound(BackupManifest manifest) {
        String backupId = manifest.getBackup().getBackupId();
        if (backup(backupId).isPresent() || isUnwanted(backupId)) {
            return this;
        }
        boolean hasReturned = deleted.contains(backupId)
                || (!backups.isEmpty()
                        && manifest.getSequence() < backups.getFirst().getSequence());
        BackupState after = withoutDeletion(backupId).withBackup(manifest);
        return hasReturned ? after.with(next -> next.addReturned(backupId)) : after;
    }

    /** Begins a deletion, which ends with {@link #withRemoved} or {@link #withRejected}. */
    public BackupState withDeleted(String backupId) {
        return isUnwanted(backupId) ? this : without(backupId).with(next -> next.addDeleting(backupId));
    }

    /** Ends a backup that was never complete. */
    public BackupState withAbandoned(String backupId) {
        return isUnwanted(backupId) ? this : without(backupId).with(next -> next.addAbandoned(backupId));
    }

    /** Notes that the manifests of a deleted backup are gone. One that appears later has been brought back. */
    public BackupState withRemoved(String backupId) {
        return deleting.contains(backupId)
                ? with(next -> next.clearDeleting()
                        .addAllDeleting(except(deleting, backupId))
                        .clearReturned()
                        .addAllReturned(except(returned, backupId)))
                : this;
    }

    /** Undoes a deletion that the store has rejected. */
    public BackupState withRejected(BackupManifest manifest) {
        String backupId = manifest.getBackup().getBackupId();
        return deleting.contains(backupId) ? withoutDeletion(backupId).withBackup(manifest) : this;
    }

    private BackupState without(String backupId) {
        List<BackupManifest> after = backups.stream()
                .filter(manifest -> !manifest.getBackup().getBackupId().equals(backupId))
                .toList();
        List<String> recent = prepend(backupId, except(deleted, backupId), MAX_DELETED);
        return with(next -> next.clearBackups()
                .addAllBackups(after)
                .clearDeleted()
                .addAllDeleted(recent)
                .clearAbandoned()
                .addAllAbandoned(abandoned.stream().filter(recent::contains).toList()));
    }

    private BackupState withoutDeletion(String backupId) {
        return with(next -> next.clearDeleted()
                .addAllDeleted(except(deleted, backupId))
                .clearDeleting()
                .addAllDeleting(except(deleting, backupId)));
    }

    private static List<String> except(List<String> backupIds, String backupId) {
        return backupIds.stream().filter(id -> !id.equals(backupId)).toList();
    }

    public BackupState withScheduledAt(long timeMs) {
        return with(next -> next.setScheduledAtMs(timeMs));
    }

    public BackupState withStoreId(String id) {
        return with(next -> next.setStoreId(id));
    }

    public BackupState withScrub(UnaryOperator<ScrubState.Builder> change) {
        ScrubState changed = change.apply(scrub.toBuilder()).build();
        return changed.equals(scrub) ? this : with(next -> next.setScrub(changed));
    }

    private BackupState with(UnaryOperator<BackupsChanged.Builder> change) {
        return of(
                change.apply(toMessage().toBuilder()).setRevision(revision + 1).build());
    }

    static BackupState of(BackupsChanged message) {
        return new BackupState(
                message.getRevision(),
                message.getJobsList(),
                message.getBackupsList(),
                message.getDeletedList(),
                message.getDeletingList(),
                message.getAbandonedList(),
                message.getReturnedList(),
                message.getScheduledAtMs(),
                message.getStoreId(),
                message.getScrub());
    }

    BackupsChanged toMessage() {
        return BackupsChanged.newBuilder()
                .setRevision(revision)
                .addAllJobs(jobs)
                .addAllBackups(backups)
                .addAllDeleted(deleted)
                .addAllDeleting(deleting)
                .addAllAbandoned(abandoned)
                .addAllReturned(returned)
                .setScheduledAtMs(scheduledAtMs)
                .setStoreId(storeId)
                .setScrub(scrub)
                .build();
    }

    private static <T> List<T> prepend(T first, List<T> rest, int max) {
        return Stream.concat(Stream.of(first), rest.stream()).limit(max).toList();
    }
}
