package dev.balsa.broker.backup;

import com.google.protobuf.Parser;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Visits the objects of the tiered topics, and then those of each backup from the newest. Backups share objects with
 * their neighbors, so comparing each with the previous one visits an object about once, in the memory of one
 * partition. Control thread only, and for one use.
 */
final class StoreWalk {
    /** The sequence of the tiered topics, which precede all backups. */
    static final long TOPICS = Long.MAX_VALUE;

    /** Partitions are named {@code <topic id>/<partition>}; the empty name stands for the rest of a backup. */
    interface Visitor {
        boolean wants(long sequence, String partition);

        /** Whether the objects that a backup shares with the previous one should be visited again. */
        boolean revisits(String partition);

        /** @param shared the keys of those objects that have been visited before */
        CompletableFuture<?> visit(long sequence, List<NeededObject> objects, Set<String> shared);

        /** Called last for a backup, if its table of contents could be read. */
        CompletableFuture<?> visitManifest(BackupManifest manifest);
    }

    private final BackupDependencies broker;
    private final Visitor visitor;
    private final int width;
    private final Map<String, Failure> unlisted = new TreeMap<>();
    private final Set<String> visitedTopics = new HashSet<>();
    private Map<String, NeededObject> previous = Map.of();

    /** @param width how many partitions are visited at a time */
    StoreWalk(BackupDependencies broker, Visitor visitor, int width) {
        this.broker = broker;
        this.visitor = visitor;
        this.width = width;
    }

    /** Why the segments of these partitions could not be listed, and were skipped. */
    Map<String, Failure> unlisted() {
        return unlisted;
    }

    CompletableFuture<?> topics() {
        MetadataImage image = broker.metadata().image();
        List<String> partitions = image.topics().values().stream()
                .filter(topic -> topic.isTiered() || image.tieredTopics().contains(topic.id()))
                .flatMap(topic -> topic.partitions().stream().map(one -> topic.id() + "/" + one.partition()))
                .sorted()
                .toList();
        visitedTopics.addAll(partitions);
        return broker.thread()
                .inBatches(
                        partitions,
                        width,
                        partition -> !visitor.wants(TOPICS, partition)
                                ? CompletableFuture.completedFuture(null)
                                : listTopic(partition).thenCompose(objects -> visit(TOPICS, objects, Set.of())));
    }

    /** @param newestFirst of this cluster */
    CompletableFuture<?> backups(List<BackupManifest> newestFirst) {
        return broker.thread().inBatches(newestFirst, 1, this::backup);
    }

    /** Treats the objects of a backup as visited. */
    CompletableFuture<?> skip(BackupManifest manifest) {
        return contents(manifest)
                .thenAccept(contents ->
                        previous = contents.map(NeededObject::descriptions).orElseGet(TreeMap::new));
    }

    private CompletableFuture<List<NeededObject>> listTopic(String partition) {
        return ListedSegments.partition(broker.metadata().image(), partition)
                .map(found -> ListedSegments.ofLeader(broker, found).thenApply(ListedSegments::objects))
                .orElse(CompletableFuture.completedFuture(List.of()))
                .exceptionally(thrown -> {
                    unlisted.put(partition, Futures.failure(thrown));
                    return List.of();
                });
    }

    private CompletableFuture<Void> backup(BackupManifest manifest) {
        long sequence = manifest.getSequence();
        return contents(manifest).thenCompose(contents -> {
            if (contents.isEmpty()) {
                return visit(sequence, List.of(NeededObject.ofCluster(manifest.getContents())), Set.of());
            }
            SortedMap<String, NeededObject> descriptions = NeededObject.descriptions(contents.get());
            descriptions.keySet().removeIf(partition -> !visitor.wants(sequence, partition));
            CompletableFuture<?> cluster = visitor.wants(sequence, "")
                    ? visit(sequence, NeededObject.ofCluster(manifest, contents.get()), Set.of())
                            .thenCompose(_ -> visitor.visitManifest(manifest))
                    : CompletableFuture.completedFuture(null);
            return cluster.thenCompose(_ -> broker.thread()
                            .inBatches(
                                    List.copyOf(descriptions.entrySet()),
                                    width,
                                    entry -> partition(sequence, entry.getKey(), entry.getValue())))
                    .thenRun(() -> previous = descriptions);
        });
    }

    private CompletableFuture<Void> partition(long sequence, String name, NeededObject description) {
        NeededObject before = previous.get(name);
        boolean isSame = before != null && before.object().equals(description.object());
        if (isSame && !visitor.revisits(name)) {
            return CompletableFuture.completedFuture(null);
        }
        return objectsOf(description).thenCompose(objects -> {
            boolean isInTopic = visitedTopics.contains(name) && !unlisted.containsKey(name);
            CompletableFuture<List<NeededObject>> visited = isSame
                    ? CompletableFuture.completedFuture(objects)
                    : before != null
                            ? objectsOf(before)
                            : isInTopic ? listTopic(name) : CompletableFuture.completedFuture(List.of());
            return visited.thenCompose(known -> visit(
                    sequence,
                    objects,
                    known.stream()
                            .flatMap(NeededObject::copies)
                            .map(NeededObject::key)
                            .collect(Collectors.toSet())));
        });
    }

    private CompletableFuture<Void> visit(long sequence, List<NeededObject> objects, Set<String> shared) {
        return visitor.visit(
                        sequence, objects.stream().flatMap(NeededObject::copies).toList(), shared)
                .thenAccept(_ -> {});
    }

    private CompletableFuture<Optional<BackupContents>> contents(BackupManifest manifest) {
        return broker.store(
                ObjectStorage.Pool.SCRUB, store -> read(store, manifest.getContents(), BackupContents.parser()));
    }

    /** Includes the description, and nothing else if that is corrupt. */
    private CompletableFuture<List<NeededObject>> objectsOf(NeededObject description) {
        return broker.store(ObjectStorage.Pool.SCRUB, store -> {
            List<NeededObject> objects = new ArrayList<>(List.of(description));
            Optional<PartitionBackup> backup = read(store, description.object(), PartitionBackup.parser());
            if (backup.isPresent()) {
                objects.addAll(NeededObject.ofPartition(description.topic(), backup.get()));
            }
            return objects;
        });
    }

    /** Returns empty if both copies are corrupt. */
    private <T> Optional<T> read(ObjectStore store, StoredObject object, Parser<T> parser) throws IOException {
        try {
            return Optional.of(StoredObjects.read(store, object, parser));
        } catch (ObjectStoreException e) {
            // Unless the corruption lasts, the objects behind this one would be skipped without a finding.
            for (StoredObject copy : StoredObjects.copies(object)) {
                if (!e.isMissingOrCorrupt() || StoredObjects.isIntact(store, copy)) {
                    throw new ObjectStoreException(
                            e.isMissingOrCorrupt() ? ObjectStoreException.Kind.UNAVAILABLE : e.kind(),
                            String.valueOf(e.getMessage()),
                            e);
                }
            }
            return Optional.empty();
        }
    }
}
