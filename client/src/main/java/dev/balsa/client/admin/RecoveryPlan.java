package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;

/**
 * The remaining work of a cluster recovery.
 *
 * @param complete no further step is needed
 * @param partitions those without a live majority; the controller quorum is {@code __metadata-0}
 * @param unreachableBrokers the ids that have to be declared lost
 */
public record RecoveryPlan(boolean complete, List<Partition> partitions, List<Integer> unreachableBrokers) {
    public RecoveryPlan {
        partitions = List.copyOf(partitions);
        unreachableBrokers = List.copyOf(unreachableBrokers);
    }

    /**
     * A partition without a live majority.
     *
     * @param lostVoters broker ids
     * @param sourceBroker holds the most complete surviving replica; -1 if the partition restarts empty
     * @param endOffset records that were written at or after this offset are lost
     * @param blockedBy the reason why it cannot be recovered yet; empty if it can
     */
    public record Partition(
            TopicPartition partition, List<Integer> lostVoters, int sourceBroker, long endOffset, String blockedBy) {
        public Partition {
            lostVoters = List.copyOf(lostVoters);
        }
    }
}
