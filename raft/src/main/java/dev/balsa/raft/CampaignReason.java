package dev.balsa.raft;

/** Why a replica campaigns. For operators only: no decision of the protocol depends on it. */
public enum CampaignReason {
    UNKNOWN,
    /** The replica started without a term, and has found no leader since. */
    NEW_PARTITION,
    /** The replica started with a term, and has found no leader since. */
    RESTART,
    /** The connection to the leader was refused or reset. */
    LEADER_UNREACHABLE,
    /** The leader was silent for an election timeout. */
    LEADER_TIMEOUT,
    /** The replica stepped down for lack of a majority. */
    QUORUM_LOST,
    /** The replica sent TimeoutNow, but its target did not take over. */
    FAILED_TRANSFER,
    /** An operator forced a new quorum. */
    RECOVERY,

    // The reasons for which a leader hands over, which it sends with TimeoutNow.
    BALANCING,
    OPERATOR,
    DRAIN,
    SHUTDOWN,
    REASSIGNMENT,
    DISK,
    SLOW_BROKER
}
