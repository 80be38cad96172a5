package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import java.util.concurrent.CompletableFuture;

/** Registers the partition of one write with the transaction coordinator. Never blocks. */
@FunctionalInterface
public interface Registration {
    /** Returns the same future on each call. It completes on any thread, and never exceptionally. */
    CompletableFuture<Outcome> start(long producerId, short producerEpoch);

    /** The coordinator's response. */
    sealed interface Outcome {
        /**
         * The partition will receive the transaction's marker, and may have it already.
         *
         * @param sinceIndex the replica's applied index before the coordinator was asked; the marker comes after it
         */
        record Registered(long transactionNumber, long sinceIndex) implements Outcome {}

        record Rejected(Failure failure) implements Outcome {}
    }
}
