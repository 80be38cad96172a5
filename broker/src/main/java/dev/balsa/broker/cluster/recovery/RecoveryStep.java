package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import java.util.List;

/** The next action for a Raft group without a live majority. */
public sealed interface RecoveryStep {
    /**
     * Continues the group from {@code replica}; the fields are those of {@link dev.balsa.raft.core.Input.ForceQuorum}.
     *
     * @param restartIndex if not 0, the log restarts after this index, at the end of the replica's compacted prefix
     */
    record Force(
            RaftGroupId group,
            ReplicaId replica,
            EntryId expectedLast,
            int term,
            List<ReplicaId> voters,
            List<ReplicaId> learners,
            long restartIndex)
            implements RecoveryStep {
        public Force {
            voters = List.copyOf(voters);
            learners = List.copyOf(learners);
        }
    }

    /**
     * Removes lost entries from the producer state of a replica. Precedes {@link Force}.
     *
     * @param term that of the {@link Force}
     * @param lastIndex the end of the source's log
     * @param endOffset the offset after the source's last record
     */
    record TruncateState(RaftGroupId group, ReplicaId replica, int term, long lastIndex, long endOffset)
            implements RecoveryStep {}

    /** Assigns a partition whose brokers are all gone to these brokers, which then create empty replicas. */
    record Reassign(List<Integer> brokers) implements RecoveryStep {
        public Reassign {
            brokers = List.copyOf(brokers);
        }
    }

    /** Waits for the assigned brokers to create their empty replicas. */
    record AwaitReplicas() implements RecoveryStep {}

    /**
     * Recovery is unsafe or impossible at the moment; the reason is shown to the operator.
     *
     * @param blocksAll whether the other Raft groups have to wait too
     */
    record Blocked(String reason, boolean blocksAll) implements RecoveryStep {}
}
