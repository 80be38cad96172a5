package dev.balsa.broker.partition.fetch;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A read of committed records that does not wait for new ones.
 *
 * @param offset the first offset to read; the high watermark yields an empty result
 * @param maxBytes limits the total size of the batches
 * @param minOneBatch return the first batch even if it exceeds the limit
 * @param leaderEpoch the required term, or 0 for any
 * @param mayDownload whether to start the download of tiered records that are not cached
 * @param acceptsFiles whether the result may have {@link ReadOutcome.Found#fileBatches}
 * @param isConfirmed whether the leader has had a lease or a ReadIndex round since the client's request arrived
 * @param onNoLease called instead of {@code done} if the leader needs a ReadIndex round; null to wait for the round
 * @param done called once, on the event loop; must not block
 */
public record ReadRequest(
        long offset,
        int maxBytes,
        boolean minOneBatch,
        int leaderEpoch,
        Isolation isolation,
        ReadPreference preference,
        boolean mayDownload,
        boolean acceptsFiles,
        boolean isConfirmed,
        @Nullable Runnable onNoLease,
        Consumer<ReadOutcome> done) {
    /** A read from the leader. */
    public ReadRequest(
            long offset,
            int maxBytes,
            boolean minOneBatch,
            int leaderEpoch,
            Isolation isolation,
            Consumer<ReadOutcome> done) {
        this(
                offset,
                maxBytes,
                minOneBatch,
                leaderEpoch,
                isolation,
                ReadPreference.LEADER,
                true,
                false,
                false,
                null,
                done);
    }

    ReadRequest confirmed() {
        return new ReadRequest(
                offset,
                maxBytes,
                minOneBatch,
                leaderEpoch,
                isolation,
                preference,
                mayDownload,
                acceptsFiles,
                true,
                onNoLease,
                done);
    }
}
