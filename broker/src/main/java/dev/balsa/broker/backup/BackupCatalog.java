package dev.balsa.broker.backup;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.MetadataBackup;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.proto.internal.v1.TopicDefinition;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.DescribeBackupResponse;
import dev.balsa.proto.v1.ListBackupsResponse;
import dev.balsa.proto.v1.ObjectProblem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds backups: this cluster's in the metadata, and all others by their manifests in an object store. Thread-safe;
 * futures complete on the control thread.
 *
 * @param sourceUrl empty for the cluster's own store
 */
record BackupCatalog(BackupDependencies broker, String sourceUrl) {
    private static final int CONCURRENT_READS = 4;

    /**
     * The manifests in a store that the metadata does not have.
     *
     * @param leftovers the ids of deleted backups whose manifests exist
     */
    record Listing(List<BackupManifest> unknown, List<ObjectProblem> problems, List<String> leftovers) {
        static final Listing EMPTY = new Listing(List.of(), List.of(), List.of());
    }

    BackupCatalog(BackupDependencies broker) {
        this(broker, "");
    }

    /** Lists this cluster's backups first, so that those of a drill never pass for its newest. */
    CompletableFuture<ListBackupsResponse> listAll() {
        BackupState state = state();
        Comparator<BackupManifest> order = Comparator.<BackupManifest, Boolean>comparing(this::isOwn)
                .thenComparingLong(
                        one -> isOwn(one) ? one.getSequence() : one.getBackup().getCutTimeMs())
                .reversed();
        return list("", state)
                .thenApply(listing -> ListBackupsResponse.newBuilder()
                        .addAllBackups(Stream.concat(state.backups().stream(), listing.unknown.stream())
                                .sorted(order)
                                .map(manifest -> describe(manifest, state))
                                .toList())
                        .addAllProblems(listing.problems)
                        .setClusterId(broker.clusterId())
                        .build());
    }

    CompletableFuture<Listing> listOwn() {
        return list(broker.clusterId() + "/", state());
    }

    /** Returns the key of the manifest, whichever cluster wrote it, or fails with {@code BACKUP_NOT_FOUND}. */
    CompletableFuture<String> locate(String backupId) {
        if (state().backup(backupId).isPresent()) {
            return CompletableFuture.completedFuture(broker.objects().keys().manifest(backupId));
        }
        return keys("").thenCompose(keys -> keys.stream()
                .filter(key -> ObjectKeys.backupId(key).equals(backupId)
                        && !state().deleted().contains(backupId))
                .findFirst()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> Futures.failed(Failure.of(
                        ErrorReason.BACKUP_NOT_FOUND,
                        (sourceUrl.isEmpty() ? broker.objects().url() : sourceUrl) + " has no complete backup "
                                + backupId + "; see `balsa backup list`"))));
    }

    CompletableFuture<BackupManifest> find(String backupId) {
        return state().backup(backupId)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> locate(backupId)
                        .thenCompose(key ->
                                read(ObjectStorage.Pool.CONTROL, store -> StoredObjects.readManifest(store, key))));
    }

    CompletableFuture<DescribeBackupResponse> describe(String backupId) {
        return find(backupId)
                .thenCompose(manifest -> read(ObjectStorage.Pool.CONTROL, store -> {
                    BackupContents contents =
                            StoredObjects.read(store, manifest.getContents(), BackupContents.parser());
                    MetadataBackup metadata =
                            StoredObjects.read(store, contents.getMetadata(), MetadataBackup.parser());
                    BackupState state = state();
                    return DescribeBackupResponse.newBuilder()
                            .setBackup(describe(manifest, state))
                            .addAllTopics(topics(contents, metadata))
                            .addAllLost(Stream.concat(
                                            state.scrub().getDamageList().stream(),
                                            Stream.of(state.scrub().getOverflow()))
                                    .filter(damage ->
                                            state.backups().contains(manifest) && BackupState.affects(damage, manifest))
                                    .map(LostRanges::of)
                                    .toList())
                            .build();
                }));
    }

    private static Collection<DescribeBackupResponse.Topic> topics(BackupContents contents, MetadataBackup metadata) {
        Map<String, TopicBackup> stored = new HashMap<>();
        contents.getTopicsList().forEach(topic -> stored.put(topic.getName(), topic));
        List<DescribeBackupResponse.Topic> topics = new ArrayList<>();
        for (TopicDefinition definition : metadata.getTopicsList()) {
            var topic = DescribeBackupResponse.Topic.newBuilder()
                    .setName(definition.getName())
                    .setReplicationFactor(definition.getReplicationFactor());
            definition.getConfigsList().forEach(option -> topic.putConfigs(option.getKey(), option.getValue()));
            stored.getOrDefault(definition.getName(), TopicBackup.getDefaultInstance())
                    .getPartitionsList()
                    .forEach(partition -> topic.addPartitionsBuilder()
                            .setStartOffset(partition.getStartOffset())
                            .setEndOffset(partition.getEndOffset())
                            .setSizeBytes(partition.getSizeBytes()));
            topics.add(topic.build());
        }
        return topics;
    }

    private static Backup describe(BackupManifest manifest, BackupState state) {
        return state.backup(manifest.getBackup().getBackupId())
                .map(state::describe)
                .orElse(manifest.getBackup());
    }

    CompletableFuture<String> publish(BackupManifest manifest) {
        String key = broker.objects().keys().manifest(manifest.getBackup().getBackupId());
        return broker.store(ObjectStorage.Pool.CONTROL, store -> {
            var _ = StoredObjects.read(store, manifest.getContents());
            StoredObjects.writeManifest(store, key, manifest);
            return key;
        });
    }

    /** The deletion must be committed in the metadata log. */
    CompletableFuture<String> remove(String backupId) {
        String key = broker.objects().keys().manifest(backupId);
        return new StoreOwnership(broker)
                .requireMayDelete()
                .thenCompose(_ -> broker.store(ObjectStorage.Pool.CONTROL, store -> {
                    StoredObjects.deleteManifest(store, key);
                    return key;
                }));
    }

    /** Runs a task on the catalog's store, which need not be writable. */
    <T> CompletableFuture<T> read(ObjectStorage.Pool pool, ObjectStorage.Task<T> task) {
        return broker.thread()
                .adopt(broker.objects().read(pool, sourceUrl, (source, _) -> task.run(source)))
                .exceptionallyCompose(thrown -> {
                    Failure failure = ObjectStoreFailures.of(thrown);
                    // The store's remedies are about the cluster's own option.
                    return Futures.failed(
                            sourceUrl.isEmpty()
                                    ? failure
                                    : Failure.of(
                                            failure.reason(), failure.message().replace("object.store.url", "--from")));
                });
    }

    /** @throws ObjectStoreException the given one, if it says nothing about the object */
    static ObjectProblem.Builder problem(String key, ObjectStoreException e) throws ObjectStoreException {
        if (!e.isDamage()) {
            throw e;
        }
        return ObjectProblem.newBuilder().setKey(key).setProblem(String.valueOf(e.getMessage()));
    }

    private CompletableFuture<List<String>> keys(String folder) {
        return read(ObjectStorage.Pool.CONTROL, store -> StoredObjects.manifestKeys(store, folder));
    }

    private CompletableFuture<Listing> list(String folder, BackupState state) {
        Set<String> known = state.backups().stream()
                .map(manifest ->
                        broker.objects().keys().manifest(manifest.getBackup().getBackupId()))
                .collect(Collectors.toSet());
        return keys(folder)
                .thenCompose(keys -> broker.thread()
                        .inBatches(
                                keys.stream()
                                        .filter(key -> !known.contains(key))
                                        .toList(),
                                CONCURRENT_READS,
                                key -> read(ObjectStorage.Pool.CONTROL, store -> listOne(store, key))))
                .thenApply(parts -> new Listing(
                        parts.stream().flatMap(part -> part.unknown.stream()).toList(),
                        parts.stream().flatMap(part -> part.problems.stream()).toList(),
                        parts.stream().flatMap(part -> part.leftovers.stream()).toList()));
    }

    private Listing listOne(ObjectStore store, String key) throws IOException {
        if (state().deleted().contains(ObjectKeys.backupId(key))) {
            return new Listing(List.of(), List.of(), List.of(ObjectKeys.backupId(key)));
        }
        try {
            BackupManifest manifest = StoredObjects.readManifest(store, key);
            Backup backup = manifest.getBackup();
            if (!key.equals(new ObjectKeys(backup.getClusterId()).manifest(backup.getBackupId()))) {
                throw new ObjectStoreException(
                        ObjectStoreException.Kind.CORRUPT,
                        "it is a copy of the manifest of backup " + backup.getBackupId());
            }
            // An operator who discards a cluster may overlook the second copies of its manifests.
            boolean isDiscarded = !isOwn(manifest)
                    && store.head(key).isEmpty()
                    && store.head(manifest.getContents().getKey()).isEmpty();
            return isDiscarded ? Listing.EMPTY : new Listing(List.of(manifest), List.of(), List.of());
        } catch (ObjectStoreException e) {
            boolean isGone = e.kind() == ObjectStoreException.Kind.NOT_FOUND;
            return isGone
                    ? Listing.EMPTY
                    : new Listing(List.of(), List.of(problem(key, e).build()), List.of());
        }
    }

    private boolean isOwn(BackupManifest manifest) {
        return manifest.getBackup().getClusterId().equals(broker.clusterId());
    }

    /** The metadata says nothing about another store, even if that is a copy of this cluster's. */
    private BackupState state() {
        return sourceUrl.isEmpty() ? broker.metadata().image().backups() : BackupState.INITIAL;
    }
}
