package dev.balsa.raft.deferral;

/** Why a broker's deferred appends are sent. */
public enum BatchTrigger {
    /** The oldest has reached its time limit, or is close to it. */
    TIME,
    /** They have reached their limit in number or bytes. */
    SIZE,
    /** An entry has not committed in time without them. */
    LATE_COMMIT,
    /** Another message for that broker cannot wait, or a leadership ends. */
    URGENT
}
