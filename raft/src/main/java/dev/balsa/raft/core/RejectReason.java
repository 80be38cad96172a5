package dev.balsa.raft.core;

/** Reasons for rejecting a proposal or read. Nothing was written. */
public enum RejectReason {
    NOT_LEADER,
    /** Backpressure: too many uncommitted bytes or pending reads. Retriable. */
    OVERLOADED,
    /** A leadership transfer is in progress, for at most an election timeout. Retry on the next leader. */
    TRANSFERRING,
    /** No majority has disk space for data. Retriable once space is freed. */
    DISK_FULL,
    HALTED
}
