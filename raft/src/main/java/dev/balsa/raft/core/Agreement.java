package dev.balsa.raft.core;

/** How an entry that another replica has committed relates to a leader's log. */
public enum Agreement {
    /** The leader has committed the same entry, and therefore all entries before it. */
    MATCHES,
    /** The leader should have the entry and lacks it, so the logs have diverged. */
    CONFLICTS,
    /** A later leader has committed the entry. This one has been replaced, or leads a diverged copy of the group. */
    AHEAD,
    /** The leader cannot tell, because its entry at that index is deleted or corrupt. */
    UNKNOWN
}
