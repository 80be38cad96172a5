package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;
import java.util.Map;

/**
 * The membership goals of a cluster, and the work that remains to reach them. Brokers are given by id.
 *
 * @param controllers the intended voters of the metadata log
 * @param controllerVoters its current voters
 * @param down registered brokers that send no heartbeats; a rebalance waits for them
 * @param replicationFactors the topics whose replication factor is changing, and their new factors
 * @param throttleBytesPerSecond the rate at which each broker copies existing records to new replicas; 0 for no limit
 * @param moves those in progress, then the planned ones; at most 5000
 * @param remainingMoves the number of partitions that are moving or will move
 */
public record MembershipDescription(
        List<Integer> controllers,
        List<Integer> controllerVoters,
        List<Integer> drained,
        List<Integer> decommissioning,
        List<Integer> down,
        boolean rebalancing,
        Map<String, Integer> replicationFactors,
        long throttleBytesPerSecond,
        List<Move> moves,
        int remainingMoves) {

    /**
     * The reassignment of one partition. The preferred leader comes first in both lists.
     *
     * @param percentCopied the share of the leader's Raft indexes that the slowest new replica has reached; -1 if
     *     unknown
     */
    public record Move(
            TopicPartition partition, List<Integer> from, List<Integer> to, boolean started, int percentCopied) {}

    /** Returns whether all goals have been reached. */
    public boolean isSettled() {
        return remainingMoves == 0
                && !rebalancing
                && decommissioning.isEmpty()
                && replicationFactors.isEmpty()
                && controllers.equals(controllerVoters);
    }
}
