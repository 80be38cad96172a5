package dev.balsa.broker.queue.state;

/** How a record was finished. The order of the constants is part of the storage format. */
public enum RecordOutcome {
    ACCEPTED,
    DEAD_LETTERED,
    DROPPED,
    /** Deleted from the topic. */
    EXPIRED,
    /** Deleted from the topic while it awaited its dead letter. */
    LOST,
    /** Aborted, not mirrored, or compacted away before its first delivery. */
    SKIPPED
}
