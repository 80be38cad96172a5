package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.RegisterParticipantsRequest;
import dev.balsa.proto.internal.v1.RegisterParticipantsResponse;
import dev.balsa.proto.internal.v1.TransactionPeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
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
    private final PeerCalls peers;
    private final MonotonicClock clock;

    public ParticipantRegistrar(TransactionRouter router, PeerCalls peers, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.clock = clock;
    }

    @Override
    public CompletableFuture<Long> register(TransactionIdentity transaction, List<RaftGroupId> participants) {
        return registerLocally(transaction, participants, TIMEOUT_NANOS)
                .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof RedirectException redirect
                        ? send(redirect.brokerId(), transaction, participants)
                        : CompletableFuture.failedFuture(thrown))
                .exceptionallyCompose(thrown -> Futures.failed(forWrite(Futures.failure(thrown))));
    }

    /** Serves the registrations of other brokers. */
    public void serve(PeerHandlers handlers) {
        handlers.add(TransactionPeerServiceGrpc.getRegisterParticipantsMethod(), (call, request) -> {
            List<RaftGroupId> participants =
                    request.getParticipantsList().stream().map(RaftGroupId::new).toList();
            TransactionIdentity transaction = TransactionMessages.identity(request.getTransaction());
            CompletableFuture<Long> registered = registerLocally(transaction, participants, call.timeoutNanos());
            return registered.thenApply(number -> RegisterParticipantsResponse.newBuilder()
                    .setTransactionNumber(number)
                    .build());
        });
    }

    private CompletableFuture<Long> send(
            int brokerId, TransactionIdentity transaction, List<RaftGroupId> participants) {
        RegisterParticipantsRequest.Builder request =
                RegisterParticipantsRequest.newBuilder().setTransaction(TransactionMessages.message(transaction));
        participants.forEach(participant -> request.addParticipants(participant.value()));
        return peers.call(
                        brokerId,
                        TransactionPeerServiceGrpc.getRegisterParticipantsMethod(),
                        request.build(),
                        TIMEOUT_NANOS)
                .thenApply(RegisterParticipantsResponse::getTransactionNumber);
    }

    /** Whether the coordinator itself has rejected the registration. */
    private static boolean isDecision(ErrorReason reason) {
        return reason == ErrorReason.THROTTLED || (!reason.isRetriable() && reason.isDefinite());
    }

    /** Serves a registration if this broker coordinates the transaction, and returns the transaction number. */
    private CompletableFuture<Long> registerLocally(
            TransactionIdentity transaction, List<RaftGroupId> participants, long timeoutNanos) {
        var register = new TransactionRequest.Register(transaction, participants, false);
        return router.submit(register, clock.nanos() + timeoutNanos)
                .thenApply(reply -> ((TransactionReply.Registered) reply).transactionNumber());
    }

    /** The write is not appended whatever became of its registration, and the coordinator is no leader hint for it. */
    private static Failure forWrite(Failure failure) {
        ErrorReason reason = failure.reason();
        if (isDecision(reason)) {
            return Failure.of(reason, failure.message()).withRetryAfterMs(failure.retryAfterMs());
        }
        return Failure.of(
                        ErrorReason.NO_LEADER,
                        "nothing was written, because the transaction coordinator is unavailable: " + failure.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
