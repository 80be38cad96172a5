package dev.balsa.broker.metadata;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.BackupsChanged;
import dev.balsa.proto.internal.v1.ObjectDamage;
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
 * @param deleted the ids of recently deleted or abandoned backups, whose manifests a delayed upload can bring back
 * @param scheduledAtMs the cluster time from which the schedule's interval counts, or 0
 * @param storeId names the marker of the cluster's object store; empty until a store is marked
 */
public record BackupState(
        long revision,
        List<StoredBackupJob> jobs,
        List<BackupManifest> backups,
        List<String> deleted,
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
                .setCondition(
                        isDamaged(manifest)
                                ? BackupCondition.BACKUP_CONDITION_DAMAGED
                                : BackupCondition.BACKUP_CONDITION_INTACT)
                .build();
    }

    public boolean isDamaged(BackupManifest manifest) {
        return affects(scrub.getOverflow(), manifest)
                || scrub.getDamageList().stream().anyMatch(damage -> affects(damage, manifest));
    }

    /** Whether the backup cannot be restored in full because of the damage. */
    public static boolean affects(ObjectDamage damage, BackupManifest manifest) {
        return damage.getLastSequence() > 0
                && damage.getFirstSequence() <= manifest.getSequence()
                && manifest.getSequence() <= damage.getLastSequence();
    }

    /** @throws FailureException {@code BACKUP_IN_PROGRESS} if a job is running */
    public void requireIdle() throws FailureException {
        if (running().isPresent() || rollingBack().isPresent()) {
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
        if (deleted.contains(job.getJob().getBackupId())
                && job.getRestore().getSourceUrl().isEmpty()) {
            throw Failure.of(
                            ErrorReason.BACKUP_NOT_FOUND,
                            "backup " + job.getJob().getBackupId() + " has been deleted; see `balsa backup list`")
                    .toException();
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

    public BackupState withDeleted(String backupId) {
        List<BackupManifest> after = backups.stream()
                .filter(manifest -> !manifest.getBackup().getBackupId().equals(backupId))
                .toList();
        return deleted.contains(backupId)
                ? this
                : with(next -> next.clearBackups()
                        .addAllBackups(after)
                        .clearDeleted()
                        .addAllDeleted(prepend(backupId, deleted, MAX_DELETED)));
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
                .setScheduledAtMs(scheduledAtMs)
                .setStoreId(storeId)
                .setScrub(scrub)
                .build();
    }

    private static <T> List<T> prepend(T first, List<T> rest, int max) {
        return Stream.concat(Stream.of(first), rest.stream()).limit(max).toList();
    }
}
