package dev.balsa.broker.cluster.recovery;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica on a reachable broker.
 *
 * @param logId the {@linkplain Configuration id} of its log
 * @param leader null if the replica has not heard from a leader within its election timeout
 * @param serving the replica leads and has committed an entry of its term
 * @param mayCampaign it is a voter, or does not know that its removal as a voter is committed
 * @param configuration its latest; without voters if it has not heard from its Raft group yet
 * @param endOffset the offset after its last record, committed or not
 * @param stateIndex the last entry that its producer state reflects, which a snapshot can put ahead of its log; or 0
 * @param compactedOffset the offset after its compacted prefix, which can be ahead of its log too; or 0
 */
public record Survivor(
        RaftGroupId group,
        ReplicaId id,
        long logId,
        int term,
        @Nullable ReplicaId leader,
        boolean serving,
        boolean halted,
        boolean mayCampaign,
        Configuration configuration,
        LogTail tail,
        long endOffset,
        long stateIndex,
        long compactedOffset) {
    /** The order of Raft's election restriction (paper, section 5.4.1). */
    static final Comparator<Survivor> BY_LOG = Comparator.comparing(
            survivor -> survivor.tail().last(),
            Comparator.comparingInt(EntryId::term).thenComparingLong(EntryId::index));

    public List<ReplicaId> voters() {
        return configuration.voters();
    }

    /** Returns the offset after the last record that this replica has, in its log or its compacted prefix. */
    public long recoverableOffset() {
        return Math.max(endOffset, compactedOffset);
    }

    boolean leads() {
        return id.equals(leader);
    }

    boolean isVoter() {
        return isVoterIn(configuration);
    }

    boolean isVoterIn(Configuration other) {
        return other.isVoter(id, logId);
    }

    boolean isBlank() {
        return voters().isEmpty();
    }
}
