package dev.balsa.broker.api.transaction;

import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One attempt of a {@link TransactionWrite} whose transaction has begun: sends its content, then ends it. */
final class WriteAttempt {
    /** Independent of the client's deadline, so that the transaction of an expired call is still aborted. */
    private static final long END_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A participant returns these once the transaction has ended. */
    private static final Set<ErrorReason> ENDED =
            Set.of(ErrorReason.TRANSACTION_ABORTED, ErrorReason.INVALID_TRANSACTION_STATE, ErrorReason.PRODUCER_FENCED);

    private final TransactionCoordinator coordinator;
    private final TransactionWrite write;
    private final TransactionIdentity transaction;
    private final MonotonicClock clock;

    WriteAttempt(
            TransactionCoordinator coordinator, TransactionWrite write, ProducerEpoch producer, MonotonicClock clock) {
        this.coordinator = coordinator;
        this.write = write;
        this.transaction = new TransactionIdentity(write.transactionalId(), producer.producerId(), producer.epoch());
        this.clock = clock;
    }

    CompletableFuture<TransactionReply.Written> run() {
        try {
            write.validatePartitions();
        } catch (FailureException e) {
            return end(null, e.failure());
        }
        CompletableFuture<?> offsets = write.content().commitOffsets(transaction);
        CompletableFuture<List<Long>> records = write.content().produce(transaction);
        return CompletableFuture.allOf(offsets, records)
                .handle((_, thrown) -> Optional.ofNullable(thrown).map(Futures::failure))
                .thenCompose(failure -> end(failure.isEmpty() ? records.join() : null, failure.orElse(null)));
    }

    /** Only the coordinator knows whether another attempt has committed, so it has the last word on a failure too. */
    private CompletableFuture<TransactionReply.Written> end(
            @Nullable List<Long> baseOffsets, @Nullable Failure failure) {
        var end = new TransactionRequest.EndWrite(transaction, write.id(), baseOffsets);
        return coordinator
                .submit(end, OptionalLong.empty(), clock.nanos() + END_TIMEOUT_NANOS)
                // Another attempt may still commit what this one wrote.
                .exceptionallyCompose(
                        thrown -> Futures.failed(Futures.failure(thrown).withOutcomeUnknown()))
                .thenCompose(reply -> {
                    if (reply instanceof TransactionReply.Written written) {
                        return CompletableFuture.completedFuture(written);
                    }
                    return Futures.failed(
                            failure == null || ENDED.contains(failure.reason()) ? interrupted() : aborted(failure));
                });
    }

    private static Failure interrupted() {
        return Failure.of(
                ErrorReason.COMMIT_TIMEOUT,
                "the transaction timed out, or another request with this transactional id ended it; retry the same request");
    }

    /** The leader hint of a participant is dropped, since the request must not be sent there. */
    private static Failure aborted(Failure cause) {
        ErrorReason reason = switch (cause.reason()) {
            case NOT_LEADER, NOT_COORDINATOR, STALE_LEADER_EPOCH -> ErrorReason.NO_LEADER;
            default -> cause.reason();
        };
        return new Failure(
                reason,
                "the transaction was aborted: " + cause.message(),
                reason.isDefinite(),
                null,
                cause.retryAfterMs(),
                cause.metadata());
    }
}
