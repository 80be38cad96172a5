package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.TransactionAbortedException;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.FencedInstanceIdException;
import dev.balsa.client.group.ClusterBinding;
import dev.balsa.client.group.CoordinatorCache;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.CoordinatorCalls.Retry;
import dev.balsa.client.group.CoordinatorKey;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.client.producer.ProducerIdentities.Identity;
import dev.balsa.client.producer.TransactionState.PendingOffsets;
import dev.balsa.client.producer.TransactionState.Phase;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.CommittedOffset;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Performs the operations of a {@link TransactionState} by sending requests to the transaction and group coordinators.
 * Confined to the sender thread.
 *
 * <p>InitTransactions and EndTransaction are retried without a deadline, since only their responses name the next
 * transaction.
 */
final class TransactionSender {
    private static final int MAX_CACHED_GROUPS = 100;

    private final TransactionState state;
    private final SenderContext context;
    private final UnaryCalls calls;
    private final ClusterBinding cluster = new ClusterBinding();
    private final CoordinatorCalls coordinator;
    private final Map<String, CoordinatorCalls> groups = new HashMap<>();

    private @Nullable Identity identity;
    private @Nullable PendingOffsets offsetsInFlight;
    private long commitSequence;
    private boolean inFlight;
    private boolean flushing;
    private long closeByMs = Long.MAX_VALUE;
    private volatile @Nullable BrokerFailure lastFailure;

    TransactionSender(TransactionState state, SenderContext context, UnaryCalls calls) {
        this.state = state;
        this.context = context;
        this.calls = calls;
        this.coordinator =
                coordinator(new CoordinatorKey.Transaction(context.settings().transactionalId()));
    }

    private CoordinatorCalls coordinator(CoordinatorKey key) {
        return new CoordinatorCalls(
                calls,
                new CoordinatorCache(cluster),
                key,
                context.refresher()::brokers,
                context.backoff(),
                context.settings().requestTimeoutMs());
    }

    TransactionState state() {
        return state;
    }

    /** Returns the producer id and epoch of the open or next transaction. */
    Identity identity() {
        return Objects.requireNonNull(identity, "the producer is not initialized");
    }

    /** Returns whether a commit is waiting for batches, which must therefore not linger. */
    boolean isFlushing() {
        return flushing;
    }

    /** Returns the last error of a request that is being retried, or null. Thread-safe. */
    @Nullable
    BrokerFailure lastFailure() {
        return lastFailure;
    }

    /** Aborts the open transaction. If the coordinator is unreachable, its timeout does so later. */
    void beginClosing(long nowMs) {
        state.abortIfOpen();
        closeByMs = Math.min(closeByMs, nowMs + context.settings().requestTimeoutMs());
    }

    /** Returns whether a closing producer has nothing left to wait for. */
    boolean isDrained(long nowMs) {
        Phase phase = state.phase();
        return (phase != Phase.COMMITTING && phase != Phase.ABORTING) || nowMs >= closeByMs;
    }

    /** Advances the running operation. Returns the next wakeup time. */
    long step(long nowMs) {
        Phase phase = state.phase();
        BalsaException abortCause = state.abortCause();
        if (!inFlight) {
            if (phase == Phase.INITIALIZING) {
                init(nowMs);
            } else if (phase == Phase.ABORTING) {
                cancelWrites(abortCause);
                end(TransactionOutcome.TRANSACTION_OUTCOME_ABORT, nowMs);
            } else if (abortCause != null) {
                cancelWrites(abortCause);
                if (phase == Phase.COMMITTING) {
                    state.failCommit(abortCause);
                }
            } else if (phase == Phase.COMMITTING) {
                commit(nowMs);
            }
        }
        lastFailure = coordinator.lastFailure();
        long nextMs = Math.min(coordinator.step(nowMs), stepOffsets(nowMs));
        return closeByMs > nowMs ? Math.min(nextMs, closeByMs) : nextMs;
    }

    private void init(long nowMs) {
        inFlight = true;
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(context.settings().transactionalId())
                .setTransactionTimeoutMs(context.settings().transactionTimeoutMs())
                .setInstanceId(UUID.randomUUID().toString())
                .setNoForward(true)
                .build();
        coordinator.start(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                request,
                nowMs + Timeouts.FOREVER_MS,
                0,
                Retry.UNTIL_DEADLINE,
                outcome -> {
                    if (outcome instanceof Outcome.Success<InitTransactionsResponse> next) {
                        onNextTransaction(
                                next.value().getProducerId(), next.value().getProducerEpoch());
                    } else if (outcome instanceof Outcome.Failed<InitTransactionsResponse> failed) {
                        context.coordination().onFatalError(failed.failure());
                    }
                });
    }

    private void commit(long nowMs) {
        if (context.accumulator().isEmpty() && state.nextOffsets() == null) {
            flushing = false;
            end(TransactionOutcome.TRANSACTION_OUTCOME_COMMIT, nowMs);
        } else if (!flushing) {
            flushing = true;
            context.coordination().evaluateAll(nowMs);
        }
    }

    private void end(TransactionOutcome outcome, long nowMs) {
        if (!state.hasWrites()) {
            state.complete();
            return;
        }
        inFlight = true;
        EndTransactionRequest request = EndTransactionRequest.newBuilder()
                .setTransaction(transaction())
                .setOutcome(outcome)
                .setNoForward(true)
                .setClusterId(cluster.id())
                .build();
        coordinator.start(
                TransactionServiceGrpc.getEndTransactionMethod(),
                request,
                nowMs + Timeouts.FOREVER_MS,
                0,
                Retry.UNTIL_DEADLINE,
                response -> onEnded(outcome, response));
    }

    private void onEnded(TransactionOutcome outcome, Outcome<EndTransactionResponse> response) {
        if (response instanceof Outcome.Success<EndTransactionResponse> next) {
            onNextTransaction(next.value().getProducerId(), next.value().getProducerEpoch());
        } else if (response instanceof Outcome.Failed<EndTransactionResponse> failed) {
            if (outcome == TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                    && failed.failure().reason() == Reason.REASON_TRANSACTION_ABORTED) {
                inFlight = false;
                state.failCommit(failed.failure().toException(true));
            } else {
                context.coordination().onFatalError(failed.failure());
            }
        }
    }

    private void onNextTransaction(long producerId, int epoch) {
        inFlight = false;
        identity = new Identity(producerId, (short) epoch);
        state.complete();
    }

    private TransactionalProducer transaction() {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(context.settings().transactionalId())
                .setProducerId(identity().producerId())
                .setProducerEpoch(identity().epoch())
                .build();
    }

    /**
     * Fails everything that is buffered or in flight. Requests that still arrive carry this transaction's epoch, so
     * they are aborted with it or rejected.
     */
    private void cancelWrites(@Nullable BalsaException cause) {
        flushing = false;
        String message =
                cause == null ? "the transaction was aborted" : "the transaction has failed: " + cause.getMessage();
        context.coordination().failAll(notWritten -> new TransactionAbortedException(message, notWritten));
        if (offsetsInFlight != null) {
            // Dropping the group's calls stops the retries.
            groups.remove(offsetsInFlight.request().getGroup());
            offsetsInFlight = null;
        }
        state.failAllOffsets(
                cause == null
                        ? new TransactionAbortedException(message, true)
                        : new TransactionAbortableException(cause));
    }

    /** Sends offsets one request at a time, so that they apply in the order of the calls. */
    private long stepOffsets(long nowMs) {
        PendingOffsets pending = state.nextOffsets();
        if (pending == null) {
            return Long.MAX_VALUE;
        }
        if (offsetsInFlight == null && groups.size() >= MAX_CACHED_GROUPS) {
            groups.clear();
        }
        CoordinatorCalls group =
                groups.computeIfAbsent(pending.request().getGroup(), id -> coordinator(new CoordinatorKey.Group(id)));
        if (offsetsInFlight == null) {
            offsetsInFlight = pending;
            CommitOffsetsRequest request = pending.request().toBuilder()
                    .setTransaction(transaction())
                    .setCommitSequence(++commitSequence)
                    .setNoForward(true)
                    .setClusterId(cluster.id())
                    .build();
            group.start(
                    OffsetServiceGrpc.getCommitOffsetsMethod(),
                    request,
                    nowMs + context.settings().deliveryTimeoutMs(),
                    0,
                    Retry.UNTIL_DEADLINE,
                    outcome -> {
                        if (pending.equals(offsetsInFlight)) {
                            onOffsetsSent(failure(outcome));
                        }
                    });
        }
        lastFailure = group.lastFailure();
        return group.step(nowMs);
    }

    private static @Nullable BrokerFailure failure(Outcome<CommitOffsetsResponse> outcome) {
        if (outcome instanceof Outcome.Success<CommitOffsetsResponse> response) {
            return response.value().getOffsetsList().stream()
                    .filter(CommittedOffset::hasError)
                    .map(result -> BrokerFailure.of(result.getError()))
                    .findFirst()
                    .orElse(null);
        }
        return ((Outcome.Failed<CommitOffsetsResponse>) outcome).failure();
    }

    private void onOffsetsSent(@Nullable BrokerFailure failure) {
        offsetsInFlight = null;
        if (failure == null) {
            state.completeOffsets(null);
        } else if (FailureAction.inTransaction(failure) == FailureAction.FATAL) {
            context.coordination().onFatalError(failure);
        } else {
            BalsaException cause = failure.toException(true);
            state.markAbortOnly(cause);
            state.completeOffsets(
                    switch (failure.reason()) {
                        case REASON_UNKNOWN_MEMBER,
                                REASON_FENCED_MEMBER_EPOCH,
                                REASON_STALE_MEMBER_EPOCH,
                                REASON_PARTITION_NOT_OWNED ->
                            new CommitFailedException(
                                    failure.reasonName(),
                                    "the consumer no longer owns the partitions, so the transaction must be aborted: "
                                            + failure.message());
                        case REASON_FENCED_INSTANCE_ID -> new FencedInstanceIdException(failure.message());
                        default -> new TransactionAbortableException(cause);
                    });
        }
    }
}
