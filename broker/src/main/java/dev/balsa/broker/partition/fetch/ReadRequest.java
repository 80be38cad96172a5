package dev.balsa.broker.partition.fetch;

import java.util.function.Consumer;

/**
 * A read of committed records that does not wait for new ones.
 *
 * @param offset the first offset to read; the high watermark yields an empty result
 * @param maxBytes limits the total size of the batches
 * @param minOneBatch return the first batch even if it exceeds the limit
 * @param leaderEpoch the required term, or 0 for any
 * @param mayDownload whether to start the download of tiered records that are not cached
 * @param done called exactly once, on the event loop; must not block
 */
public record ReadRequest(
        long offset,
        int maxBytes,
        boolean minOneBatch,
        int leaderEpoch,
        Isolation isolation,
        ReadPreference preference,
        boolean mayDownload,
        Consumer<ReadOutcome> done) {
    /** A read from the leader. */
    public ReadRequest(
            long offset,
            int maxBytes,
            boolean minOneBatch,
            int leaderEpoch,
            Isolation isolation,
            Consumer<ReadOutcome> done) {
        this(offset, maxBytes, minOneBatch, leaderEpoch, isolation, ReadPreference.LEADER, true, done);
    }
}
