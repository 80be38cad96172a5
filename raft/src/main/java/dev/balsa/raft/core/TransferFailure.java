package dev.balsa.raft.core;

/** Reasons for a failed leadership transfer. */
public enum TransferFailure {
    NOT_LEADER,
    /** Another transfer is in progress. */
    ALREADY_TRANSFERRING,
    /** The target is this replica or a non-voter, or no other voter is active and eligible. */
    NO_SUCH_TARGET,
    /** The target did not catch up, or did not take over, within an election timeout. */
    TIMED_OUT,
    /** Leadership ended before TimeoutNow was sent to the target. */
    LEADERSHIP_LOST,
    HALTED
}
