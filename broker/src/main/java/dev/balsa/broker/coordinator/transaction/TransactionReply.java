package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.metadata.ProducerEpoch;
import java.util.List;

/** The result of a {@link TransactionRequest}. */
public sealed interface TransactionReply {
    /** Nothing has changed. Submit the request again with an unused producer id. */
    record NeedsProducerId() implements TransactionReply {}

    /** The transaction to write in, after {@code Init}, {@code End} and {@code BeginWrite}. */
    record Next(ProducerEpoch producer) implements TransactionReply {}

    record Registered(long transactionNumber) implements TransactionReply {}

    /**
     * A write request is committed.
     *
     * @param partitionCounts those of the attempt that committed it
     * @param isDuplicate whether another attempt committed it
     */
    record Written(List<Long> baseOffsets, List<Integer> partitionCounts, boolean isDuplicate)
            implements TransactionReply {}

    /** The result of the other requests, and of an {@code EndWrite} whose request is not committed. */
    record Done(boolean hasChanged) implements TransactionReply {}
}
