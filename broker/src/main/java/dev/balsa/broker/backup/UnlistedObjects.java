package dev.balsa.broker.backup;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.log.io.ObjectStore;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Finds the tiered objects of existing partitions that no replica lists or ever will: those of a topic whose tiering
 * was turned off, and uploads that were never committed. Control thread only, and for one use.
 */
final class UnlistedObjects {
    /** The next pass finds the rest. */
    private static final int MAX_KEYS = 50_000;

    private final BackupDependencies broker;
    private final MetadataImage image;
    private final ListingPages pages;
    private final Set<String> found = new HashSet<>();

    /** A listing has the objects of a partition together, often across pages. */
    private String lastPartition = "";

    private Optional<ListedSegments> lastLeader = Optional.empty();
    private long keysHash;

    UnlistedObjects(BackupDependencies broker, MetadataImage image) {
        this.broker = broker;
        this.image = image;
        this.pages = new ListingPages(broker.objects().keys().topics());
    }

    /** Sums up the keys that {@link #find} has listed, in any order. */
    long keysHash() {
        return keysHash;
    }

    /** A partition with a replica that does not respond contributes nothing. */
    CompletableFuture<Set<String>> find() {
        if (!pages.hasNext() || found.size() >= MAX_KEYS) {
            return CompletableFuture.completedFuture(found);
        }
        return broker.store(ObjectStorage.Pool.CONTROL, pages::next).thenCompose(page -> {
            keysHash +=
                    page.stream().mapToLong(object -> object.key().hashCode()).sum();
            Map<String, List<String>> byPartition = page.stream()
                    .map(ObjectStore.Listed::key)
                    .collect(Collectors.groupingBy(ObjectKeys::partitionOf, TreeMap::new, Collectors.toList()));
            return broker.thread()
                    .inBatches(List.copyOf(byPartition.entrySet()), 1, keys -> examine(keys.getKey(), keys.getValue()))
                    .thenCompose(_ -> find());
        });
    }

    private CompletableFuture<Void> examine(String name, List<String> keys) {
        PartitionAssignment partition = ListedSegments.partition(image, name).orElse(null);
        if (partition == null || partition.partition().allBrokers().stream().anyMatch(broker.storePeers()::isDead)) {
            return CompletableFuture.completedFuture(null);
        }
        return leader(name, partition).thenCompose(leader -> {
            Set<String> unlisted = new HashSet<>();
            leader.ifPresent(listed -> {
                keys.stream()
                        .filter(key -> ObjectKeys.SegmentKey.parse(key)
                                .filter(segment -> segment.uploadId() < listed.uploadFloor())
                                .isPresent())
                        .forEach(unlisted::add);
                unlisted.removeAll(listed.keys());
            });
            return unlisted.isEmpty() ? CompletableFuture.completedFuture(null) : confirm(partition, unlisted);
        });
    }

    private CompletableFuture<Optional<ListedSegments>> leader(String name, PartitionAssignment partition) {
        return name.equals(lastPartition)
                ? CompletableFuture.completedFuture(lastLeader)
                : ListedSegments.ofLeader(broker, partition).handle((listed, _) -> {
                    lastPartition = name;
                    lastLeader = Optional.ofNullable(listed);
                    return lastLeader;
                });
    }

    /** After a forced recovery, a follower can list segments that its leader does not, and have no other copy. */
    private CompletableFuture<Void> confirm(PartitionAssignment partition, Set<String> unlisted) {
        return broker.thread()
                .inBatches(
                        partition.partition().allBrokers(),
                        1,
                        id -> ListedSegments.of(broker, partition, id)
                                .thenAccept(listed -> unlisted.removeAll(listed.keys())))
                .handle((_, thrown) -> thrown == null && found.addAll(unlisted))
                .thenAccept(_ -> {});
    }
}
