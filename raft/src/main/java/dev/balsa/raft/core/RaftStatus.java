package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of a replica's Raft state.
 *
 * @param logId the {@linkplain Configuration id} of this replica's log
 * @param quorumTick on a leader, the send tick of the latest heartbeat round that a majority acknowledged, or -1 after
 *     a leadership transfer revoked the read lease.
 *     A leader may serve reads until {@code quorumTick + electionTicksMin}.
 * @param committedInTerm an entry of the current term has committed; before that a new leader must not serve reads
 * @param mayCampaign the replica is a voter, or does not know that its removal as a voter is committed
 * @param campaignReason on a leader, why it campaigned; otherwise unknown
 */
public record RaftStatus(
        ReplicaId self,
        long logId,
        Role role,
        int term,
        @Nullable ReplicaId votedFor,
        @Nullable ReplicaId leader,
        long baseIndex,
        long lastIndex,
        int lastTerm,
        long durableIndex,
        long commitIndex,
        long tick,
        long quorumTick,
        boolean committedInTerm,
        Configuration configuration,
        boolean mayCampaign,
        CampaignReason campaignReason) {

    /** False in a configuration that names an earlier log of this replica. */
    public boolean isVoter() {
        return configuration.isVoter(self, logId);
    }

    /** Whether the group may still count on this log, as far as the log itself tells. */
    public boolean isMember() {
        return mayCampaign || configuration.learners().contains(self);
    }
}
