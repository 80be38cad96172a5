package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;

/**
 * The leader's view of one peer, for monitoring and for planning membership changes.
 *
 * @param memberType in the leader's configuration
 * @param matchIndex the highest index known to be durable on the peer; 0 until it responds in this term
 * @param ticksSinceContact ticks since its last message in this term
 * @param isCaughtUp it has the entries committed at the last heartbeat
 * @param keepsUp it is caught up, or has completed this catch-up round or the last, as required to promote a learner
 * @param isInstallingSnapshot the leader is sending it a snapshot
 * @param isReplicating its log is known to match the leader's, so the leader neither probes it nor sends it a snapshot
 * @param mayLead its disk is neither full, corrupt nor slow
 * @param hasUsableDisk its disk is neither full nor corrupt, although it may be slow
 */
public record PeerStatus(
        ReplicaId replica,
        MemberType memberType,
        long matchIndex,
        long ticksSinceContact,
        boolean isCaughtUp,
        boolean keepsUp,
        boolean isInstallingSnapshot,
        boolean isReplicating,
        boolean mayLead,
        boolean hasUsableDisk) {
    public enum MemberType {
        VOTER,
        /** A voter whose broker responds with another log than the configuration names. It has to be added again. */
        LOST_VOTER,
        LEARNER,
        OBSERVER
    }
}
