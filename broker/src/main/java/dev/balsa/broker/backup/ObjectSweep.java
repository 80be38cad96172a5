package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.ManifestListing;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the candidates below a prefix that no backup needs, in batches of bounded size. Each batch is listed before
 * the backups are read: a later backup shares objects only with those, so the others are dead forever. Any failure ends
 * the sweep. Control thread only.
 */
final class ObjectSweep {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectSweep.class);
    private static final int BATCH_KEYS = 50_000;

    /** Leaves half of the pool's threads to requests. */
    private static final int CONCURRENT_CALLS = 2;

    private final BackupDependencies broker;
    private final ObjectKeys keys;
    private final String prefix;

    /** Hashes of batches that backups needed entirely, which saves reading them again. A collision keeps objects. */
    private Set<Long> needed = new HashSet<>();

    private Set<Long> neededBefore = Set.of();

    ObjectSweep(BackupDependencies broker, String prefix) {
        this.broker = broker;
        this.keys = broker.objects().keys();
        this.prefix = prefix;
    }

    /**
     * Starts a sweep, after the previous one has ended.
     *
     * @param basis a forced recovery since this image invalidates the candidates
     * @param isCandidate sees every key
     */
    CompletableFuture<Void> run(MetadataImage basis, Predicate<String> isCandidate) {
        neededBefore = needed;
        needed = new HashSet<>();
        return list(new ListingPages(prefix), new TreeSet<>(), basis, isCandidate);
    }

    private CompletableFuture<Void> list(
            ListingPages pages, Set<String> batch, MetadataImage basis, Predicate<String> isCandidate) {
        return call(pages::next).thenCompose(page -> {
            if (pages.doubt().isPresent()) {
                return Futures.failed(
                        ErrorReason.OBJECT_STORE_NOT_CONFIGURED, pages.doubt().get());
            }
            page.stream().map(ObjectStore.Listed::key).filter(isCandidate).forEach(batch::add);
            if (!pages.hasNext()) {
                return sweep(batch, basis);
            }
            CompletableFuture<Void> room = batch.size() < BATCH_KEYS
                    ? CompletableFuture.completedFuture(null)
                    : sweep(batch, basis).thenRun(batch::clear);
            return room.thenCompose(_ -> list(pages, batch, basis, isCandidate));
        });
    }

    private CompletableFuture<Void> sweep(Set<String> batch, MetadataImage basis) {
        if (batch.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return new StoreOwnership(broker).requireMayDelete().thenCompose(image -> {
            image.backups()
                    .running()
                    .map(job -> job.hasRestore()
                            ? keys.staging(job)
                            : keys.backupData(job.getJob().getBackupId()))
                    .ifPresent(running -> batch.removeIf(key -> key.startsWith(running)));
            return listManifests()
                    .thenCompose(listed -> broker.readImage().thenCompose(after -> {
                        // A listing is not atomic: it could miss both a new backup and its deleted parent.
                        boolean isCurrent =
                                after.backups().deleted().equals(image.backups().deleted())
                                        // The store can still reject these deletions.
                                        && image.backups().deleting().isEmpty()
                                        && after.fenced().equals(basis.fenced());
                        return isCurrent
                                ? readManifests(image.backups(), listed)
                                        .thenApply(found -> Stream.concat(
                                                        found.stream(),
                                                        after.backups().backups().stream()
                                                                .map(BackupManifest::getContents))
                                                .distinct()
                                                .toList())
                                : Futures.failed(Failures.noLeader("the metadata has changed meanwhile"));
                    }))
                    .thenCompose(contents -> deleteUnreferenced(batch, contents));
        });
    }

    private CompletableFuture<List<String>> listManifests() {
        return call(store -> ManifestListing.complete(store, keys));
    }

    /**
     * Returns the contents objects of this cluster's backups, whether the metadata or only the store has them. An
     * abandoned backup loses its manifest before its data.
     */
    CompletableFuture<List<StoredObject>> readManifests(BackupState state) {
        return listManifests().thenCompose(listed -> readManifests(state, listed));
    }

    private CompletableFuture<List<StoredObject>> readManifests(BackupState state, List<String> listed) {
        Set<String> abandoned = state.abandoned().stream().map(keys::manifest).collect(Collectors.toSet());
        Set<String> known = state.backups().stream()
                .map(manifest -> keys.manifest(manifest.getBackup().getBackupId()))
                .collect(Collectors.toSet());
        return each(
                        listed.stream().filter(key -> !known.contains(key)).toList(),
                        key -> abandoned.contains(key)
                                ? call(store -> {
                                    StoredObjects.deleteManifest(store, key);
                                    return Optional.<BackupManifest>empty();
                                })
                                : call(store -> Optional.of(StoredObjects.readManifest(store, key))))
                .thenApply(stored -> Stream.of(
                                state.backups().stream(),
                                stored.stream().flatMap(Optional::stream),
                                state.running().stream()
                                        .filter(job ->
                                                job.getRestore().getSourceUrl().isEmpty())
                                        .map(StoredBackupJob::getManifest))
                        .flatMap(manifests -> manifests)
                        .map(BackupManifest::getContents)
                        .filter(contents -> contents.getKey().startsWith(keys.backupData()))
                        .distinct()
                        .toList());
    }

    private CompletableFuture<Void> deleteUnreferenced(Set<String> batch, List<StoredObject> backups) {
        long hash = hash(batch.stream()) + 31 * hash(backups.stream().map(StoredObject::getKey));
        if (batch.isEmpty() || neededBefore.contains(hash)) {
            needed.add(hash);
            return CompletableFuture.completedFuture(null);
        }
        // Only a partition's own description names its tiered objects.
        Set<String> directories = batch.stream()
                .map(key -> key.substring(0, key.lastIndexOf('/')))
                .collect(Collectors.toSet());
        Predicate<String> isAffected = prefix.equals(keys.topics()) ? directories::contains : _ -> true;
        Set<StoredObject> previous = new HashSet<>();
        return broker.thread()
                .inBatches(backups, 1, backup -> subtract(batch, backup, isAffected, previous))
                .thenCompose(_ -> each(List.copyOf(batch), this::delete))
                .thenAccept(deleted -> {
                    needed.add(hash - hash(deleted.stream()));
                    if (!deleted.isEmpty()) {
                        LOG.info("Deleted {} objects below {} that no topic or backup needs", deleted.size(), prefix);
                    }
                });
    }

    /** @param previous the descriptions of the previous backup, which idle partitions share; replaced by this one's */
    private CompletableFuture<List<Void>> subtract(
            Set<String> batch, StoredObject backup, Predicate<String> isAffected, Set<StoredObject> previous) {
        Consumer<StoredObject> keep =
                object -> StoredObjects.copies(object).forEach(copy -> batch.remove(copy.getKey()));
        return call(store -> StoredObjects.read(store, backup, BackupContents.parser()))
                .thenCompose(contents -> {
                    List<StoredObject> descriptions = new ArrayList<>();
                    for (TopicBackup topic : contents.getTopicsList()) {
                        for (int i = 0; i < topic.getPartitionsCount(); i++) {
                            if (isAffected.test(keys.topics() + topic.getTopicId() + "/" + i)) {
                                descriptions.add(topic.getPartitions(i).getDescription());
                            }
                        }
                    }
                    Stream.of(
                                    List.of(backup, contents.getMetadata()),
                                    contents.getGroupsList(),
                                    contents.getTransactionsList(),
                                    descriptions)
                            .flatMap(List::stream)
                            .forEach(keep);
                    List<StoredObject> unread = descriptions.stream()
                            .filter(one -> !batch.isEmpty() && !previous.contains(one))
                            .toList();
                    previous.clear();
                    previous.addAll(descriptions);
                    return each(
                            unread,
                            description -> call(store ->
                                            StoredObjects.read(store, description, PartitionBackup.parser()))
                                    .thenAccept(partition ->
                                            partition.getObjectsList().forEach(keep)));
                });
    }

    private static long hash(Stream<String> keys) {
        return keys.mapToLong(
                        key -> StoredObjects.checksum(key.getBytes(StandardCharsets.UTF_8)) * (key.hashCode() | 1L))
                .sum();
    }

    private CompletableFuture<String> delete(String key) {
        return call(store -> {
            store.delete(key);
            return key;
        });
    }

    private <T, R> CompletableFuture<List<R>> each(List<T> items, Function<T, CompletableFuture<R>> operation) {
        return broker.thread().inBatches(items, CONCURRENT_CALLS, operation);
    }

    private <T> CompletableFuture<T> call(ObjectStorage.Task<T> task) {
        return broker.store(ObjectStorage.Pool.CONTROL, task);
    }
}
