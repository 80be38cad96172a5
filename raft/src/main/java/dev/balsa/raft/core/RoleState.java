package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;

/**
 * The behavior of one Raft role. Each handler returns the next role: this object, or a new, already initialized one,
 * after which this object is discarded.
 */
sealed interface RoleState permits FollowerRole, PreCandidateRole, CandidateRole, LeaderRole, HaltedRole {
    Role role();

    RoleState tick(Effects out);

    /** The next tick that may have an effect, assuming no other input. */
    long dueTick();

    /**
     * Handles a well-formed message of the current term, other than a vote or pre-vote request.
     *
     * @param logId that of the sender's log
     */
    RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out);

    /** Called when a write has become durable. */
    RoleState onPersisted(Effects out);
}
