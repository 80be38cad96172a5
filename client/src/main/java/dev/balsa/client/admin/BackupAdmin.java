package dev.balsa.client.admin;

import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJobKind;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.CancelRestoreRequest;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.DeleteBackupRequest;
import dev.balsa.proto.v1.GetBackupStatusRequest;
import dev.balsa.proto.v1.ListBackupsRequest;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.proto.v1.VerifyBackupRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Online backups. Calls block, retry and fail like those of {@link BalsaAdmin}, and with {@code
 * OBJECT_STORE_NOT_CONFIGURED} or {@code OBJECT_STORE_UNAVAILABLE} if the brokers cannot use their object store.
 * Thread-safe.
 *
 * <p>Backups and restores are jobs that continue without the caller; follow them with {@link #status}. Starting one
 * fails with {@code BACKUP_IN_PROGRESS} while another runs.
 */
public final class BackupAdmin {
    private final BrokerCalls calls;

    BackupAdmin(BrokerCalls calls) {
        this.calls = calls;
    }

    /** Starts a backup that shares the objects of the previous one. */
    public BackupJob create() {
        return startBackup(CreateBackupRequest.newBuilder());
    }

    /** Starts a backup that uploads all local data again. It still shares the segments of tiered topics. */
    public BackupJob createFull() {
        return startBackup(CreateBackupRequest.newBuilder().setFull(true));
    }

    private BackupJob startBackup(CreateBackupRequest.Builder request) {
        calls.discoverBrokers();
        request.setRequestId(UUID.randomUUID().toString());
        return job(calls.call(BackupServiceGrpc.getCreateBackupMethod(), request.build())
                .getJob());
    }

    /**
     * Starts to restore all of a backup. Changes nothing if it fails with {@code BACKUP_NOT_FOUND}, {@code
     * OBJECT_CORRUPT} or, because this cluster has topics, {@code CLUSTER_NOT_EMPTY}.
     *
     * @param replicationFactor 0 for each topic's own, or the number of brokers if that is lower
     */
    public BackupJob restoreCluster(String backupId, int replicationFactor) {
        return restoreCluster(backupId, replicationFactor, Map.of());
    }

    /** Also sets options on every restored topic, such as a longer retention: records keep their age. */
    public BackupJob restoreCluster(String backupId, int replicationFactor, Map<String, String> configs) {
        return startRestore(RestoreBackupRequest.newBuilder()
                .setBackupId(backupId)
                .setReplicationFactor(replicationFactor)
                .putAllConfigs(configs));
    }

    /**
     * Starts to restore the records and options of one topic.
     *
     * @param newName must not exist; may equal {@code topic}
     * @param replicationFactor as for {@link #restoreCluster}
     * @throws IllegalArgumentException if the topic is empty
     */
    public BackupJob restoreTopic(String backupId, String topic, String newName, int replicationFactor) {
        return restoreTopic(backupId, topic, newName, replicationFactor, Map.of());
    }

    /** Also sets options on the restored topic, such as a longer retention: records keep their age. */
    public BackupJob restoreTopic(
            String backupId, String topic, String newName, int replicationFactor, Map<String, String> configs) {
        if (topic.isEmpty()) {
            throw new IllegalArgumentException("the name of the topic to restore is empty");
        }
        return startRestore(RestoreBackupRequest.newBuilder()
                .setBackupId(backupId)
                .setTopic(topic)
                .setNewName(newName)
                .setReplicationFactor(replicationFactor)
                .putAllConfigs(configs));
    }

    private BackupJob startRestore(RestoreBackupRequest.Builder request) {
        calls.discoverBrokers();
        request.setRequestId(UUID.randomUUID().toString());
        return job(calls.call(BackupServiceGrpc.getRestoreBackupMethod(), request.build())
                .getJob());
    }

    /**
     * Ends the running restore and deletes the topics that it has created.
     *
     * @return empty if no restore was running, which is also the case if a lost attempt of this call has ended it
     */
    public Optional<BackupJob> cancelRestore() {
        var response =
                calls.call(BackupServiceGrpc.getCancelRestoreMethod(), CancelRestoreRequest.getDefaultInstance());
        return response.hasJob() ? Optional.of(job(response.getJob())) : Optional.empty();
    }

    /** Returns the recent jobs and the schedule. Does not use the object store. */
    public BackupStatus status() {
        var response =
                calls.call(BackupServiceGrpc.getGetBackupStatusMethod(), GetBackupStatusRequest.getDefaultInstance());
        return new BackupStatus(
                response.getStoreUrl(),
                response.getIntervalMs(),
                response.getKeep(),
                response.hasLatest() ? description(response.getLatest()) : null,
                response.getJobsList().stream().map(BackupAdmin::job).toList());
    }

    /** Returns the complete backups in the object store. */
    public BackupListing list() {
        var response = calls.call(BackupServiceGrpc.getListBackupsMethod(), ListBackupsRequest.getDefaultInstance());
        return new BackupListing(
                response.getBackupsList().stream().map(BackupAdmin::description).toList(),
                problems(response.getProblemsList()));
    }

    /**
     * Has the brokers download and check every object of a backup. The client's timeouts apply to each step.
     *
     * @param onProgress called on this thread after each step but the last
     */
    public BackupVerification verify(String backupId, Consumer<BackupVerification> onProgress) {
        var request = VerifyBackupRequest.newBuilder().setBackupId(backupId);
        List<ObjectProblem> problems = new ArrayList<>();
        while (true) {
            var page = calls.call(BackupServiceGrpc.getVerifyBackupMethod(), request.build());
            problems.addAll(problems(page.getProblemsList()));
            var verification = new BackupVerification(
                    backupId, page.getCheckedObjects(), page.getCheckedBytes(), page.getTotalBytes(), problems);
            if (page.getNextPageToken().isEmpty()) {
                return verification;
            }
            onProgress.accept(verification);
            request.setPageToken(page.getNextPageToken());
        }
    }

    /** Deletes a backup of this cluster, or cancels it if it is running. Fails with {@code BACKUP_NOT_FOUND}. */
    public void delete(String backupId) {
        calls.delete(
                BackupServiceGrpc.getDeleteBackupMethod(),
                DeleteBackupRequest.newBuilder().setBackupId(backupId).build(),
                Reason.REASON_BACKUP_NOT_FOUND);
    }

    private static List<ObjectProblem> problems(List<dev.balsa.proto.v1.ObjectProblem> messages) {
        return messages.stream()
                .map(message -> new ObjectProblem(message.getKey(), message.getProblem()))
                .toList();
    }

    private static BackupDescription description(Backup message) {
        return new BackupDescription(
                message.getBackupId(),
                message.getClusterId(),
                message.getCutTimeMs(),
                message.getScheduled(),
                message.getTopicCount(),
                message.getPartitionCount(),
                message.getSizeBytes(),
                message.getUploadedBytes(),
                message.getCommitHoldMs());
    }

    private static BackupJob job(dev.balsa.proto.v1.BackupJob message) {
        return new BackupJob(
                message.getJobId(),
                kind(message.getKind()),
                state(message.getState()),
                message.getBackupId(),
                message.getStartTimeMs(),
                message.getPhase(),
                message.getDoneBytes(),
                message.getTotalBytes(),
                message.getDonePartitions(),
                message.getTotalPartitions(),
                message.getError(),
                message.getWarningsList());
    }

    private static BackupJob.Kind kind(BackupJobKind kind) {
        return switch (kind) {
            case BACKUP_JOB_KIND_BACKUP -> BackupJob.Kind.BACKUP;
            case BACKUP_JOB_KIND_RESTORE_CLUSTER -> BackupJob.Kind.RESTORE_CLUSTER;
            case BACKUP_JOB_KIND_RESTORE_TOPIC -> BackupJob.Kind.RESTORE_TOPIC;
            case BACKUP_JOB_KIND_UNSPECIFIED, UNRECOGNIZED -> BackupJob.Kind.UNKNOWN;
        };
    }

    private static BackupJob.State state(BackupJobState state) {
        return switch (state) {
            case BACKUP_JOB_STATE_RUNNING -> BackupJob.State.RUNNING;
            case BACKUP_JOB_STATE_COMPLETE -> BackupJob.State.COMPLETE;
            case BACKUP_JOB_STATE_FAILED -> BackupJob.State.FAILED;
            case BACKUP_JOB_STATE_UNSPECIFIED, UNRECOGNIZED -> BackupJob.State.UNKNOWN;
        };
    }
}
