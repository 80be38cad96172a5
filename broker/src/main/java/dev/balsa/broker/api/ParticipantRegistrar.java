package dev.balsa.broker.api;

import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.transaction.TransactionIdentity;
import dev.balsa.broker.transaction.TransactionRegistrar;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Registers this broker's participants with transaction coordinators, here or on other brokers. Thread-safe. */
public final class ParticipantRegistrar implements TransactionRegistrar {
    /** Short, because a coordinator that is cut off does not respond, and its successor is elected within that time. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long RETRY_MS = 50;

    private final TransactionRouter router;
    private final TransactionPeers peers;
    private final MonotonicClock clock;

    public ParticipantRegistrar(TransactionRouter router, TransactionPeers peers, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.clock = clock;
    }

    @Override
    public CompletableFuture<Long> register(TransactionIdentity transaction, List<GroupId> participants) {
        return registerLocally(transaction, participants, TIMEOUT_NANOS)
                .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof RedirectException redirect
                        ? peers.register(redirect.brokerId(), transaction, participants, TIMEOUT_NANOS)
                        : CompletableFuture.failedFuture(thrown))
                .exceptionallyCompose(thrown -> Futures.failed(forWrite(Futures.failure(thrown))));
    }

    /** Serves a registration if this broker coordinates the transaction, and returns the transaction number. */
    public CompletableFuture<Long> registerLocally(
            TransactionIdentity transaction, List<GroupId> participants, long timeoutNanos) {
        try {
            return router.submit(
                            new TransactionRequest.Register(transaction, participants, false),
                            clock.nanos() + timeoutNanos)
                    .thenApply(reply -> ((TransactionReply.Registered) reply).transactionNumber());
        } catch (FailureException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** The write is not appended whatever became of its registration, and the coordinator is no leader hint for it. */
    private static Failure forWrite(Failure failure) {
        ErrorReason reason = failure.reason();
        if (reason == ErrorReason.THROTTLED || (!reason.isRetriable() && reason.isDefinite())) {
            return Failure.of(reason, failure.message()).withRetryAfterMs(failure.retryAfterMs());
        }
        return Failure.of(
                        ErrorReason.NO_LEADER,
                        "nothing was written, because the transaction coordinator is unavailable: " + failure.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
