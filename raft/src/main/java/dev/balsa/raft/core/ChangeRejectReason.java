package dev.balsa.raft.core;

/** Reasons for rejecting a membership change. Nothing was appended. */
public enum ChangeRejectReason {
    NOT_LEADER,
    /** A leadership transfer is in progress. Retry on the next leader. */
    TRANSFERRING,
    /**
     * The leader has not committed an entry in its term, so the previous change could still be rolled back. Retriable.
     */
    NOT_YET_COMMITTED_IN_TERM,
    /** The previous change is not committed yet. Retriable. */
    CHANGE_IN_PROGRESS,
    /** The change must affect exactly one replica. */
    NOT_ONE_REPLICA,
    /** The change would remove the last voter. */
    NO_VOTER_LEFT,
    /** Only a learner can become a voter. */
    NOT_A_LEARNER,
    /** The learner is unresponsive or lacks entries that were committed at the last heartbeat. Retriable. */
    NOT_CAUGHT_UP,
    HALTED
}
