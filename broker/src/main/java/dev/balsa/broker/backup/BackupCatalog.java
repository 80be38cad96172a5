package dev.balsa.broker.backup;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.objectstore.ManifestListing;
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
import java.util.Optional;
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

    /** The manifests in a store that the metadata does not have. */
    record Listing(List<BackupManifest> unknown, List<ObjectProblem> problems) {
        static final Listing EMPTY = new Listing(List.of(), List.of());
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
        return list(store -> ManifestListing.ofAll(store, broker.objects().keys()), state)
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
        return list(store -> ManifestListing.ofCluster(store, broker.objects().keys()), state());
    }

    /** Returns the key of the manifest, whichever cluster wrote it, or fails with {@code BACKUP_NOT_FOUND}. */
    CompletableFuture<String> locate(String backupId) {
        if (state().backup(backupId).isPresent()) {
            return CompletableFuture.completedFuture(broker.objects().keys().manifest(backupId));
        }
        return read(ObjectStorage.Pool.CONTROL, store -> search(store, backupId))
                .thenCompose(listing -> listing.keys().stream()
                        .filter(key -> ObjectKeys.backupId(key).equals(backupId) && !state().isUnwanted(backupId))
                        .findFirst()
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> Futures.failed(notFound(backupId, listing))));
    }

    /** A backup of this cluster is found without a listing. Blocks. */
    private ManifestListing search(ObjectStore store, String backupId) throws IOException {
        String key = broker.objects().keys().manifest(backupId);
        return store.head(key).isPresent()
                ? new ManifestListing(List.of(key), Optional.empty(), Set.of())
                : ManifestListing.ofAll(store, broker.objects().keys());
    }

    private Failure notFound(String backupId, ManifestListing listing) {
        String url = sourceUrl.isEmpty() ? broker.objects().url() : sourceUrl;
        return Failure.of(
                ErrorReason.BACKUP_NOT_FOUND,
                listing.omission()
                        .map(omission -> url + " does not list backup " + backupId + ", but " + omission)
                        .orElse(url + " has no complete backup " + backupId + "; see `balsa backup list`"
                                + (url.startsWith("s3:") && !url.contains("?as-of=")
                                        ? ", and in a versioned bucket also its option --as-of"
                                        : "")));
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
                            .setProtection(BackupLocks.describe(store, manifest))
                            .addAllTopics(topics(contents, metadata))
                            .addAllLost(Stream.concat(
                                            state.scrub().getFindingsList().stream(),
                                            Stream.of(state.scrub().getOverflow()))
                                    .filter(finding -> state.backups().contains(manifest)
                                            && BackupState.affects(finding, manifest))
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
            topic.putAllConfigs(definition.getConfigsMap());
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

    /** @throws ObjectStoreException the given one, unless the object is missing or corrupt */
    static ObjectProblem.Builder problem(String key, ObjectStoreException e) throws ObjectStoreException {
        if (!e.isMissingOrCorrupt()) {
            throw e;
        }
        return ObjectProblem.newBuilder().setKey(key).setProblem(String.valueOf(e.getMessage()));
    }

    private CompletableFuture<Listing> list(ObjectStorage.Task<ManifestListing> manifests, BackupState state) {
        Set<String> known = state.backups().stream()
                .map(manifest ->
                        broker.objects().keys().manifest(manifest.getBackup().getBackupId()))
                .collect(Collectors.toSet());
        return read(ObjectStorage.Pool.CONTROL, manifests)
                .thenCompose(listed -> broker.thread()
                        .inBatches(
                                listed.keys().stream()
                                        .filter(key -> !known.contains(key))
                                        .toList(),
                                CONCURRENT_READS,
                                key -> read(ObjectStorage.Pool.CONTROL, store -> listOne(store, key)))
                        .thenApply(parts -> join(parts, listed.omission())));
    }

    private static Listing join(List<Listing> parts, Optional<String> omission) {
        Stream<ObjectProblem> omitted = omission.stream()
                .map(cause -> ObjectProblem.newBuilder()
                        .setKey(ObjectKeys.MANIFESTS)
                        .setProblem("the list of " + ObjectKeys.MANIFESTS + " may be incomplete: " + cause)
                        .build());
        return new Listing(
                parts.stream().flatMap(part -> part.unknown.stream()).toList(),
                Stream.concat(omitted, parts.stream().flatMap(part -> part.problems.stream()))
                        .toList());
    }

    private Listing listOne(ObjectStore store, String key) throws IOException {
        if (state().isUnwanted(ObjectKeys.backupId(key))) {
            return Listing.EMPTY;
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
            return isDiscarded ? Listing.EMPTY : new Listing(List.of(manifest), List.of());
        } catch (ObjectStoreException e) {
            if (e.kind() == ObjectStoreException.Kind.NOT_FOUND) {
                return Listing.EMPTY;
            }
            // A backup of another version must not hide the readable ones.
            ObjectProblem.Builder problem = e.kind() == ObjectStoreException.Kind.UNSUPPORTED_VERSION
                    ? ObjectProblem.newBuilder().setKey(key).setProblem(String.valueOf(e.getMessage()))
                    : problem(key, e);
            return new Listing(List.of(), List.of(problem.build()));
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
