package dev.balsa.broker.metadata;

import dev.balsa.raft.ReplicaId;
import java.util.List;

/**
 * A change to the replica set of one partition.
 *
 * @param added replicas to create
 * @param removed replicas that are no longer needed
 */
public record ReplicaSetChange(PartitionAssignment assignment, List<ReplicaId> added, List<ReplicaId> removed) {
    public ReplicaSetChange {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
    }

    /** Compares two results of {@link MetadataImage#placedReplicas}. */
    static ReplicaSetChange between(PartitionAssignment assignment, List<ReplicaId> before, List<ReplicaId> after) {
        return new ReplicaSetChange(assignment, without(after, before), without(before, after));
    }

    private static List<ReplicaId> without(List<ReplicaId> replicas, List<ReplicaId> others) {
        return replicas.stream().filter(replica -> !others.contains(replica)).toList();
    }
}
