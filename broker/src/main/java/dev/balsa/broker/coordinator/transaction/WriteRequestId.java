package dev.balsa.broker.coordinator.transaction;

import java.util.List;

/**
 * Identifies a request that runs a whole transaction, and its retries.
 *
 * @param sequence chosen by the client; increases within a transactional id
 * @param digest a hash of the request's content
 * @param partitionCounts per write, the count by which this attempt split it, or 0; empty if it split none. Attempts
 *     that differ in it send different batches, so they must not share a transaction.
 */
public record WriteRequestId(long sequence, String digest, List<Integer> partitionCounts) {
    static final WriteRequestId NONE = new WriteRequestId(0, "");

    public WriteRequestId(long sequence, String digest) {
        this(sequence, digest, List.of());
    }

    boolean isSameRequest(WriteRequestId other) {
        return sequence == other.sequence && digest.equals(other.digest);
    }
}
