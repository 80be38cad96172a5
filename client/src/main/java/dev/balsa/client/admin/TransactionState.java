package dev.balsa.client.admin;

/** The state of a transactional id's latest transaction, with Kafka's names. */
public enum TransactionState {
    /** Initialized; no transaction has begun since. */
    EMPTY,
    /** Open: read_committed consumers of its partitions wait for it. */
    ONGOING,
    /** Committed; some partitions do not have the marker yet. */
    PREPARE_COMMIT,
    /** Aborted; some partitions do not have the marker yet. */
    PREPARE_ABORT,
    COMPLETE_COMMIT,
    COMPLETE_ABORT,
    /** A state that this client does not know. */
    UNKNOWN
}
