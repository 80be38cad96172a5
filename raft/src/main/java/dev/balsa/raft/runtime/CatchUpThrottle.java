package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;

/**
 * Limits the rate at which a host's leaders send stored entries and snapshots to learners. The host never applies it to
 * a voter, so it cannot delay a commit or an election. Thread-safe and non-blocking.
 */
public interface CatchUpThrottle {

    CatchUpThrottle NONE = new CatchUpThrottle() {
        @Override
        public boolean appliesTo(RaftGroupId group, ReplicaId learner) {
            return false;
        }

        @Override
        public boolean tryAcquire(int bytes) {
            return true;
        }

        @Override
        public void release(long bytes) {}
    };

    boolean appliesTo(RaftGroupId group, ReplicaId learner);

    /** Whether a reassignment is adding this replica, with or without a throttle. */
    default boolean isMoveTarget(RaftGroupId group, ReplicaId replica) {
        return false;
    }

    /** Takes bytes from the budget. If it returns false, the caller tries again on the next tick. */
    boolean tryAcquire(int bytes);

    /** Adds bytes to the budget; a negative number takes them. */
    void release(long bytes);
}
