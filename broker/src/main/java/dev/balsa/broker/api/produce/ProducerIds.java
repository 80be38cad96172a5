package dev.balsa.broker.api.produce;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.CompletableFuture;

/** Allocates producer ids that are unique over the lifetime of the cluster. Thread-safe and non-blocking. */
public interface ProducerIds {
    /** Fails with a retriable error if the controller is unavailable or too many callers are waiting. */
    CompletableFuture<Long> next();

    /** Like {@link #next()}, but the owner gets only its fair share of the places for waiting callers. */
    default CompletableFuture<Long> next(String owner) {
        return next();
    }

    /** Returns false only if the id was certainly never allocated. */
    default boolean isIssued(long id) {
        return true;
    }

    /** @throws FailureException {@code INVALID_RECORD} if the batch has a producer id that was never allocated */
    default void check(CheckedBatch batch) throws FailureException {
        if (batch.isIdempotent() && !isIssued(batch.producerId())) {
            throw new FailureException(
                    ErrorReason.INVALID_RECORD,
                    "this cluster never issued producer id " + batch.producerId()
                            + "; obtain one with InitProducer, or use -1 for a batch that is not idempotent");
        }
    }
}
