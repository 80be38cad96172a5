package dev.balsa.broker.coverage;

/**
 * A branch that matters for safety, and that runs only after a fault or a race. A long batch of the cluster simulator
 * fails unless it reaches them, so add only those that at least 4 % of its seeds reach.
 */
public enum RareBranch {
    /** A leader recognizes the retry of a batch that was written in an earlier term. */
    DUPLICATE_OF_EARLIER_TERM,
    /** A new leader finds an uncommitted idempotent batch in its log. */
    UNCOMMITTED_BATCH_INHERITED,
    /** A partition rejects a batch that continues a sequence which it does not know. */
    UNKNOWN_PRODUCER_REJECTED,
    PRODUCER_SNAPSHOT_INSTALLED,
    /** A replica has segments but no saved producer state, and derives that from its log. */
    PRODUCER_STATE_REBUILT,
    /** A replica has no state for the entries before its oldest segment, and replays only the later ones. */
    PARTITION_STATE_LOST,
    /** A batch is registered with its transaction, but the marker has reached the partition first. */
    MARKER_OVERTAKES_BATCH,
    /** Likewise, for offsets and their group coordinator. */
    MARKER_OVERTAKES_OFFSETS,
    /** Retention or DeleteRecords removes the first record of an open transaction. */
    OPEN_TRANSACTION_TRIMMED,
    /** A new transaction coordinator finds pending markers. */
    MARKERS_RESUMED,
    TRANSACTION_TIMED_OUT,
    /** A transactional id gets a new producer id after a forced recovery. */
    PRODUCER_ID_RETIRED,
    TRANSACTIONAL_ID_EXPIRED,
    ORPHANED_TRANSACTION_ABORTED,
    /** The consistent cut of a backup delays a request to a transaction coordinator. */
    COMMIT_HELD_FOR_BACKUP,
    /** A group coordinator removes the members from before a forced recovery. */
    STALE_MEMBERS_REMOVED,
    /** A node quarantines its data directories, because they were rolled back or fenced. */
    DIRECTORY_QUARANTINED,
    /** A majority of the clocks has jumped, and expiry does not follow it yet. */
    CLOCK_JUMP_IN_DOUBT,
    /** A leader abandons a removal of records, because its options or its term may be outdated. */
    REMOVAL_ABANDONED,
    /** A leader has the cleaner copy records, so that the queue state between them leaves the disk. */
    QUEUE_STATE_REMOVED,
    /** A leader reads back the object of a segment, and finds it corrupt. */
    UPLOAD_VERIFICATION_FAILED,
    DEAD_LETTER_RETRIED
}
