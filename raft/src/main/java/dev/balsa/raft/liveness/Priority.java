package dev.balsa.raft.liveness;

/** The order in which groups that wait for a permit receive one. Each priority also has a share of its own. */
public enum Priority {
    /** The group is not paced, and receives its permit at the next tick. */
    IMMEDIATE,
    /** The group had writes recently. */
    WRITERS,
    /** A client is waiting for the group. */
    CLIENTS,
    /** The group has clients, but another replica is the first successor of its failed leader. */
    STANDBY,
    /** Like {@link #RETRY}, for a group with clients. */
    CLIENT_RETRY,
    /** The replica is the preferred leader or the first successor of a failed leader. */
    DESIGNATED,
    NORMAL,
    /** The replica's previous campaign or leadership has failed, so the group may have no majority. */
    RETRY,
    /** A leader wants to transfer its leadership. It never queues, but asks again. */
    TRANSFER
}
