package dev.balsa.broker.partition;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;

/** Receives the leader changes that local replicas observe. Called on event loops; must not block. */
@FunctionalInterface
public interface LeadershipListener {
    /**
     * @param leaderId broker id of the leader of {@code term}, -1 if not known; this broker's own id if its replica
     *     leads
     * @param reason known only if this broker's replica leads
     */
    void onLeaderChange(RaftGroupId group, int term, int leaderId, CampaignReason reason);
}
