package dev.balsa.broker.partition.fetch;

/** An offset that a replica knows without reading its log. */
public enum LogBoundary {
    /** The log start offset. */
    START,
    /** The first offset on this replica's disk. */
    LOCAL_START,
    /** The last offset in the object store, or -1. */
    LAST_TIERED,
    /** The offset after {@link #LAST_TIERED}, or -1. */
    FIRST_PENDING_UPLOAD
}
