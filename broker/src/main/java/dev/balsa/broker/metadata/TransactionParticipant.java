package dev.balsa.broker.metadata;

import java.util.concurrent.CompletableFuture;

/** A replica of a partition or group coordinator, as the transaction coordinator sees it. Thread-safe; never blocks. */
@FunctionalInterface
public interface TransactionParticipant {
    /**
     * Ends a transaction at this participant. Idempotent.
     *
     * @return completes once the marker, or an earlier copy, is committed; fails with a {@link
     *     dev.balsa.broker.error.FailureException} otherwise, for example on a follower, and the coordinator retries
     */
    CompletableFuture<Void> writeMarker(TransactionMarker marker);
}
