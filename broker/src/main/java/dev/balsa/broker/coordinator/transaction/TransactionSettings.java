package dev.balsa.broker.coordinator.transaction;

import java.util.function.BooleanSupplier;

/**
 * Limits of a transaction coordinator.
 *
 * @param maxTimeoutMs the longest transaction timeout that a producer may request
 * @param idExpirationMs the idle time after which a transactional id is removed
 * @param maxStateBytes the heap for the unfinished transactions of one partition of the transactions topic
 * @param maxIds the transactional ids of one partition
 * @param cacheBytes the heap for the idle ids of one partition
 * @param isHeapShort whether the broker's heap budget has nothing left for the transactions of all its partitions
 */
public record TransactionSettings(
        int maxTimeoutMs,
        long idExpirationMs,
        long maxStateBytes,
        long maxIds,
        long cacheBytes,
        BooleanSupplier isHeapShort) {
    /** Per transactional id, including ended transactions whose markers are pending. */
    public static final int MAX_PARTICIPANTS = 10_000;

    static final int MAX_PENDING_MARKERS = 64;
    static final int DEFAULT_TIMEOUT_MS = 60_000;

    /** Of a request that runs a whole transaction. */
    public static final int DEFAULT_WRITE_TIMEOUT_MS = 10_000;
}
