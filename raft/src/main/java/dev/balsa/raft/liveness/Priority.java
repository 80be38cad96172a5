package dev.balsa.raft.liveness;

/** The order in which groups that wait for a permit receive one. */
public enum Priority {
    /** The group is not paced, and receives its permit at the next tick. */
    IMMEDIATE,
    /** A client is waiting for the group. */
    CLIENTS,
    /** The replica is the preferred leader or the first successor of a failed leader. */
    DESIGNATED,
    NORMAL,
    /** The replica's previous pre-vote timed out, so the group may have no majority. */
    RETRY
}
