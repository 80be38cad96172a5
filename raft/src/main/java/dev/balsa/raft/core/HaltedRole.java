package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;

/**
 * The terminal role after a storage failure or invariant violation. Ignores all input until the replica is restarted.
 *
 * @param hasDiverged the leader's log contradicts an entry that this replica has committed
 */
record HaltedRole(boolean hasDiverged) implements RoleState {
    @Override
    public Role role() {
        return Role.HALTED;
    }

    @Override
    public RoleState tick(Effects out) {
        return this;
    }

    @Override
    public long dueTick() {
        return Long.MAX_VALUE;
    }

    @Override
    public RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        return this;
    }

    @Override
    public RoleState onPersisted(Effects out) {
        return this;
    }
}
