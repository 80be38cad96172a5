package dev.balsa.client.admin;

import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.CancelRestoreRequest;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.DeleteBackupRequest;
import dev.balsa.proto.v1.DeleteOrphanedObjectsRequest;
import dev.balsa.proto.v1.DescribeBackupRequest;
import dev.balsa.proto.v1.GetBackupStatusRequest;
import dev.balsa.proto.v1.ListBackupsRequest;
import dev.balsa.proto.v1.ListOrphanedObjectsRequest;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.proto.v1.ScrubStoreRequest;
import dev.balsa.proto.v1.VerifyBackupRequest;
import java.util.ArrayList;
import java.util.Collection;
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
        return BackupMessages.job(calls.call(BackupServiceGrpc.getCreateBackupMethod(), request.build())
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
        return restoreCluster(backupId, options(replicationFactor, configs));
    }

    /** Like {@link #restoreCluster(String, int)}, with all options. */
    public BackupJob restoreCluster(String backupId, RestoreOptions options) {
        return startRestore(RestoreBackupRequest.newBuilder().setBackupId(backupId), options);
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
        return restoreTopic(backupId, topic, newName, options(replicationFactor, configs));
    }

    /** Like {@link #restoreTopic(String, String, String, int)}, with all options. */
    public BackupJob restoreTopic(String backupId, String topic, String newName, RestoreOptions options) {
        if (topic.isEmpty()) {
            throw new IllegalArgumentException("the name of the topic to restore is empty");
        }
        return startRestore(
                RestoreBackupRequest.newBuilder()
                        .setBackupId(backupId)
                        .setTopic(topic)
                        .setNewName(newName),
                options);
    }

    private static RestoreOptions options(int replicationFactor, Map<String, String> configs) {
        return RestoreOptions.DEFAULT.withReplicationFactor(replicationFactor).withConfigs(configs);
    }

    private BackupJob startRestore(RestoreBackupRequest.Builder request, RestoreOptions options) {
        request.setReplicationFactor(options.replicationFactor())
                .putAllConfigs(options.configs())
                .setSourceUrl(options.sourceUrl())
                .setDryRun(options.dryRun())
                .setPartial(options.partial())
                .setPastBackup(options.pastBackup());
        calls.discoverBrokers();
        request.setRequestId(UUID.randomUUID().toString());
        return BackupMessages.job(calls.call(BackupServiceGrpc.getRestoreBackupMethod(), request.build())
                .getJob());
    }

    /**
     * Ends the running restore or dry run, and removes all that it has added.
     *
     * @return empty if no restore was running, which is also the case if a lost attempt of this call has ended it
     */
    public Optional<BackupJob> cancelRestore() {
        var response =
                calls.call(BackupServiceGrpc.getCancelRestoreMethod(), CancelRestoreRequest.getDefaultInstance());
        return response.hasJob() ? Optional.of(BackupMessages.job(response.getJob())) : Optional.empty();
    }

    /** Returns the recent jobs, the schedule and the state of the scrub. Does not use the object store. */
    public BackupStatus status() {
        var response =
                calls.call(BackupServiceGrpc.getGetBackupStatusMethod(), GetBackupStatusRequest.getDefaultInstance());
        return new BackupStatus(
                response.getStoreUrl(),
                response.getIntervalMs(),
                response.getKeep(),
                response.hasLatest() ? BackupMessages.description(response.getLatest()) : null,
                response.getJobsList().stream().map(BackupMessages::job).toList(),
                BackupMessages.scrub(response.getScrub()));
    }

    /** Returns the backups in the cluster's object store. */
    public BackupListing list() {
        return list("");
    }

    /**
     * Returns the backups in an object store.
     *
     * @param sourceUrl in the form of {@code object.store.url}, or empty for the cluster's own store. The brokers read
     *     another store with their own S3 endpoint, region and credentials, and write nothing there.
     */
    public BackupListing list(String sourceUrl) {
        var response = calls.call(
                BackupServiceGrpc.getListBackupsMethod(),
                ListBackupsRequest.newBuilder().setSourceUrl(sourceUrl).build());
        return new BackupListing(
                response.getBackupsList().stream()
                        .map(BackupMessages::description)
                        .toList(),
                BackupMessages.problems(response.getProblemsList()),
                response.getClusterId());
    }

    /** Returns the topics and offsets in a backup. Fails with {@code BACKUP_NOT_FOUND}. */
    public BackupContents describe(String backupId) {
        return describe(backupId, "");
    }

    /** Reads the backup from the store at {@code sourceUrl}, as {@link #list(String)} does. */
    public BackupContents describe(String backupId, String sourceUrl) {
        return BackupMessages.contents(calls.call(
                BackupServiceGrpc.getDescribeBackupMethod(),
                DescribeBackupRequest.newBuilder()
                        .setBackupId(backupId)
                        .setSourceUrl(sourceUrl)
                        .build()));
    }

    /**
     * Starts to download, check and repair the objects of this cluster's tiered topics and backups.
     *
     * @return the number that {@link ScrubStatus#completed} reaches when the scrub has ended
     */
    public long scrub() {
        return startScrub(ScrubStoreRequest.getDefaultInstance());
    }

    /** Like {@link #scrub}, but only checks that the objects exist with their sizes. */
    public long scrubQuickly() {
        return startScrub(ScrubStoreRequest.newBuilder().setQuick(true).build());
    }

    private long startScrub(ScrubStoreRequest request) {
        return calls.call(BackupServiceGrpc.getScrubStoreMethod(), request).getNumber();
    }

    /**
     * Has the brokers download and check every object of a backup. The client's timeouts apply to each step.
     *
     * @param onProgress called on this thread after each step but the last
     */
    public BackupVerification verify(String backupId, Consumer<BackupVerification> onProgress) {
        return verify(backupId, "", onProgress);
    }

    /** Reads the backup from the store at {@code sourceUrl}, as {@link #list(String)} does. */
    public BackupVerification verify(String backupId, String sourceUrl, Consumer<BackupVerification> onProgress) {
        var request = VerifyBackupRequest.newBuilder().setBackupId(backupId).setSourceUrl(sourceUrl);
        List<ObjectProblem> problems = new ArrayList<>();
        while (true) {
            var page = calls.call(BackupServiceGrpc.getVerifyBackupMethod(), request.build());
            problems.addAll(BackupMessages.problems(page.getProblemsList()));
            var verification = new BackupVerification(
                    backupId, page.getCheckedObjects(), page.getCheckedBytes(), page.getTotalBytes(), problems);
            if (page.getNextPageToken().isEmpty()) {
                return verification;
            }
            onProgress.accept(verification);
            request.setPageToken(page.getNextPageToken());
        }
    }

    /** Returns the tiered objects of topics whose creation a forced recovery or a rollback has lost. */
    public OrphanListing listOrphans() {
        var response = calls.call(
                BackupServiceGrpc.getListOrphanedObjectsMethod(), ListOrphanedObjectsRequest.getDefaultInstance());
        return new OrphanListing(
                response.getTopicsList().stream()
                        .map(topic -> new OrphanListing.Topic(
                                topic.getTopicId(), topic.getObjectCount(), topic.getSizeBytes()))
                        .toList(),
                response.getAgeMs());
    }

    /**
     * Has the objects of these topics deleted in the background, each once no backup needs it. This cannot be undone.
     * Changes nothing if it fails with {@code INVALID_REQUEST}, because a topic is not orphaned, or with {@code
     * OBJECT_STORE_NOT_CONFIGURED}, because another copy of the cluster owns the store.
     *
     * @param topicIds 1 to 1,000 ids from {@link #listOrphans}
     */
    public void deleteOrphans(Collection<String> topicIds) {
        calls.call(
                BackupServiceGrpc.getDeleteOrphanedObjectsMethod(),
                DeleteOrphanedObjectsRequest.newBuilder()
                        .addAllTopicIds(topicIds)
                        .build());
    }

    /** Deletes a backup of this cluster, or cancels it if it is running. Fails with {@code BACKUP_NOT_FOUND}. */
    public void delete(String backupId) {
        calls.delete(
                BackupServiceGrpc.getDeleteBackupMethod(),
                DeleteBackupRequest.newBuilder().setBackupId(backupId).build(),
                Reason.REASON_BACKUP_NOT_FOUND);
    }
}
