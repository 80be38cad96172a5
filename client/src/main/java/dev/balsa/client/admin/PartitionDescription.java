package dev.balsa.client.admin;

import java.util.List;

/**
 * Partition metadata as known to the responding broker.
 *
 * @param leader broker id, -1 if unknown
 * @param leaderEpoch the leader's Raft term
 * @param replicas broker ids in placement order
 * @param targetReplicas the target assignment; empty unless a reassignment is in progress
 */
public record PartitionDescription(
        int partition, int leader, int leaderEpoch, List<Integer> replicas, List<Integer> targetReplicas) {
    public PartitionDescription {
        replicas = List.copyOf(replicas);
        targetReplicas = List.copyOf(targetReplicas);
    }
}
