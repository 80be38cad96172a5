package dev.balsa.broker.metadata;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;

/**
 * The difference between two metadata images.
 *
 * @param image the new image
 * @param created new partitions, in log order
 * @param deleted deleted partitions; only these and {@code replicaChanges} justify removing a replica
 * @param replicaChanges partitions whose replica set changed, in log order
 * @param brokersChanged whether a broker registered or changed its endpoints
 */
public record MetadataDelta(
        MetadataImage image,
        List<PartitionAssignment> created,
        List<PartitionAssignment> deleted,
        List<ReplicaSetChange> replicaChanges,
        boolean brokersChanged) {
    public MetadataDelta {
        created = List.copyOf(created);
        deleted = List.copyOf(deleted);
        replicaChanges = List.copyOf(replicaChanges);
    }

    /** Returns the latest task per Raft group for the given replica id, in log order. */
    public SequencedMap<RaftGroupId, ReplicaTask> tasksFor(ReplicaId self) {
        SequencedMap<RaftGroupId, ReplicaTask> tasks = new LinkedHashMap<>();
        for (PartitionAssignment assignment : created) {
            if (image.placedReplicas(assignment.partition()).contains(self)) {
                tasks.put(assignment.partition().group(), ReplicaTask.CREATE);
            }
        }
        for (ReplicaSetChange change : replicaChanges) {
            RaftGroupId group = change.assignment().partition().group();
            if (change.added().contains(self)) {
                tasks.put(group, ReplicaTask.CREATE);
            } else if (change.removed().contains(self)) {
                tasks.put(group, ReplicaTask.DELETE);
            }
        }
        for (PartitionAssignment assignment : deleted) {
            if (image.placedReplicas(assignment.partition()).contains(self)) {
                tasks.put(assignment.partition().group(), ReplicaTask.DELETE);
            }
        }
        return tasks;
    }

    /**
     * Whether the assignment, leader preference or configuration of a partition in the previous image may have changed.
     */
    public boolean affectsPartitionsOf(MetadataImage previous) {
        return brokersChanged
                || !replicaChanges.isEmpty()
                || !image.brokers().equals(previous.brokers())
                || !image.membership().equals(previous.membership())
                || !brokerConfigs(image).equals(brokerConfigs(previous))
                || !image.fenced().equals(previous.fenced())
                || !image.topics().entrySet().containsAll(previous.topics().entrySet());
    }

    private static Map<ConfigScope, SortedMap<String, String>> brokerConfigs(MetadataImage image) {
        return image.dynamicConfigs().headMap(ConfigScope.group(""));
    }

    /** Compares two images of the same cluster, for when the records between them are unavailable. */
    public static MetadataDelta between(MetadataImage before, MetadataImage after) {
        List<PartitionAssignment> created = new ArrayList<>();
        List<ReplicaSetChange> replicaChanges = new ArrayList<>();
        for (PartitionAssignment current : after.partitions().values()) {
            PartitionAssignment previous = before.partition(current.partition().group());
            if (previous == null) {
                created.add(current);
                continue;
            }
            List<ReplicaId> placedBefore = before.placedReplicas(previous.partition());
            List<ReplicaId> placedAfter = after.placedReplicas(current.partition());
            if (!previous.equals(current) || !placedBefore.equals(placedAfter)) {
                replicaChanges.add(ReplicaSetChange.between(current, placedBefore, placedAfter));
            }
        }
        List<PartitionAssignment> deleted = before.partitions().values().stream()
                .filter(previous -> after.partition(previous.partition().group()) == null)
                .toList();
        return new MetadataDelta(
                after, created, deleted, replicaChanges, !before.brokers().equals(after.brokers()));
    }

    /** Returns the delta from an empty image to the given one. */
    public static MetadataDelta ofLoaded(MetadataImage image) {
        return new MetadataDelta(image, List.copyOf(image.partitions().values()), List.of(), List.of(), true);
    }
}
