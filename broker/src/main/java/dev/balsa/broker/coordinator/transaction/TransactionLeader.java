package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.statemachine.Request;
import dev.balsa.broker.replication.statemachine.StateMachine;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.broker.replication.statemachine.TableSweep;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The decisions, timers and marker deliveries of a transaction coordinator during one leader term. Event loop only. */
final class TransactionLeader implements StateMachine.Leader<TransactionsState, TransactionCommand, TransactionRecord> {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionLeader.class);
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final StateMachineRuntime<TransactionsState, TransactionCommand, TransactionRecord> runtime;
    private final TransactionDependencies dependencies;
    private final TransactionDeadlines deadlines;
    private final MarkerDelivery markers;
    private final DelayedInits inits;
    private final TableSweep<TransactionalId, TransactionRequest> expiry;
    private final Consumer<TransactionalId.Outcome> onEnded;

    /** Timers pause while their earlier requests are pending, which bounds the queue. */
    private int pendingInternal;

    private long checkedNanos;
    private @Nullable CommitHold hold;

    TransactionLeader(
            StateMachineRuntime<TransactionsState, TransactionCommand, TransactionRecord> runtime,
            Executor eventLoop,
            TransactionDependencies dependencies,
            TransactionDeadlines deadlines,
            Consumer<TransactionalId.Outcome> onEnded) {
        this.onEnded = onEnded;
        this.runtime = runtime;
        this.dependencies = dependencies;
        this.deadlines = deadlines;
        long nowNanos = dependencies.clock().nanos();
        checkedNanos = nowNanos;
        expiry = new TableSweep<>(
                dependencies.worker(), eventLoop, dependencies.settings().idExpirationMs(), nowNanos, this::submit);
        deadlines.tighten(runtime.state(), dependencies.wallClock().millis(), nowNanos);
        markers = new MarkerDelivery(dependencies.markers(), eventLoop, this::onConfirmed, nowNanos);
        inits = new DelayedInits(markers);
        markers.onCommit(runtime.state().ids().resident());
        if (!markers.isIdle()) {
            dependencies.branches().mark(RareBranch.MARKERS_RESUMED);
        }
    }

    @Override
    public StateMachine.Round<TransactionsState, TransactionCommand, TransactionRecord> newRound(
            TransactionsState state) {
        long timeMs = dependencies.wallClock().millis();
        TransactionDecider decider = new TransactionDecider(dependencies.settings(), state, timeMs);
        return new StateMachine.Round<>() {
            @Override
            public Consumer<TransactionsState> decide(TransactionCommand command) throws FailureException {
                // A busy producer's completions share the record of its next request.
                for (TransactionRequest complete : markers.completed(command.request.transactionalId())) {
                    decider.decide(complete, OptionalLong.empty());
                }
                String name = command.request.transactionalId();
                TransactionalId before = decider.state().find(name);
                boolean retiresProducerId = before != null
                        && dependencies
                                .predatesRecovery()
                                .test(before.producer().producerId());
                TransactionReply reply = decider.decide(command.request, command.spareProducerId, retiresProducerId);
                TransactionalId after = decider.state().find(name);
                if (retiresProducerId && command.spareProducerId.isPresent()) {
                    dependencies.branches().mark(RareBranch.PRODUCER_ID_RETIRED);
                }
                Optional<TransactionalId.Outcome> outcome = outcome(command.request, before, after);
                return _ -> {
                    outcome.ifPresent(onEnded);
                    respond(command, reply, after);
                };
            }

            @Override
            public StateMachine.Batch<TransactionRecord> finish() {
                return new StateMachine.Batch<>(decider.records(), timeMs);
            }

            @Override
            public TransactionsState state() {
                return decider.state();
            }
        };
    }

    /** Returns how the request ended the open transaction, if it did. */
    private static Optional<TransactionalId.Outcome> outcome(
            TransactionRequest request, @Nullable TransactionalId before, @Nullable TransactionalId after) {
        if (before == null || after == null || before.open() == null) {
            return Optional.empty();
        }
        if (after.open() != null && after.transactionNumber() == before.transactionNumber()) {
            return Optional.empty();
        }
        // Only requests that name an outcome store it; the others abort a predecessor's transaction.
        TransactionalId.Ended ended = after.ended();
        boolean isFenced =
                request instanceof TransactionRequest.Init || request instanceof TransactionRequest.BeginWrite;
        return Optional.of(ended == null || isFenced ? TransactionalId.Outcome.ABORTED : ended.outcome());
    }

    private void respond(TransactionCommand command, TransactionReply reply, @Nullable TransactionalId id) {
        if (command.request instanceof TransactionRequest.TimeOut timeOut
                && reply.equals(new TransactionReply.Done(true))) {
            dependencies.branches().mark(RareBranch.TRANSACTION_TIMED_OUT);
            LOG.info(
                    "Aborted the transaction of {}, which exceeded its timeout",
                    TopicName.quoted(timeOut.transactionalId()));
        }
        if (command.request instanceof TransactionRequest.Init
                && reply instanceof TransactionReply.Next
                && id != null) {
            inits.completeOrDelay(
                    command, reply, id.transactionNumber(), dependencies.clock().nanos());
        } else {
            command.reply().complete(reply);
        }
    }

    private void onConfirmed(String name) {
        inits.onConfirmed(name);
        if (hold != null && !markers.isCommitting(name)) {
            hold.onConfirmed(name);
        }
    }

    /** Replaces the current hold. The future is that of {@link CommitHold#drained}. */
    CompletableFuture<Void> holdCommits(String cutId, long deadlineNanos) {
        endHold();
        CommitHold started = new CommitHold(cutId, deadlineNanos);
        hold = started;
        // Has no effect. Unlike a read, it completes only after all earlier decisions are applied.
        var barrier =
                new TransactionCommand(new TransactionRequest.TimeOut("", 0), OptionalLong.empty(), 0, deadlineNanos);
        CompletableFuture<Void> drained = barrier.reply().thenCompose(_ -> {
            started.await(markers.committing());
            return started.drained();
        });
        runtime.submitInternal(List.of(barrier));
        return drained;
    }

    /** Returns false if the hold has already ended. */
    boolean releaseCommits(String cutId) {
        boolean isHeld = hold != null && hold.cutId().equals(cutId);
        if (isHeld) {
            endHold();
        }
        return isHeld;
    }

    private void endHold() {
        CommitHold ended = hold;
        hold = null;
        if (ended != null) {
            runtime.submitInternal(ended.end());
        }
    }

    @Override
    public boolean defer(TransactionCommand command, Supplier<TransactionsState> state) {
        boolean isHeld = hold != null && hold.delay(command, state.get());
        if (isHeld) {
            dependencies.branches().mark(RareBranch.COMMIT_HELD_FOR_BACKUP);
        }
        return isHeld;
    }

    @Override
    public void onCommit(List<TransactionRecord> records, TransactionsState state) {
        List<TransactionalId> changed = new ArrayList<>(records.size());
        for (TransactionRecord record : records) {
            if (record instanceof TransactionRecord.Stored(TransactionalId id)) {
                changed.add(id);
            } else {
                dependencies.branches().mark(RareBranch.TRANSACTIONAL_ID_EXPIRED);
            }
        }
        markers.onCommit(changed);
    }

    @Override
    public void tick(long nowNanos) {
        markers.tick(nowNanos);
        inits.tick(nowNanos);
        if (hold != null && hold.isExpired(nowNanos)) {
            endHold();
        }
        if (pendingInternal > 0 || nowNanos - checkedNanos < CHECK_NANOS) {
            return;
        }
        checkedNanos = nowNanos;
        List<TransactionRequest> due = new ArrayList<>(deadlines.overdue(nowNanos));
        due.removeIf(timeOut -> hold != null && hold.delays(timeOut.transactionalId()));
        due.addAll(markers.completed());
        submit(due);
        if (expiry.isDue(nowNanos)) {
            long expirationMs = dependencies.settings().idExpirationMs();
            long idleSinceMs = dependencies.retention().clock().now().expiryMs(expirationMs) - expirationMs;
            expiry.step(
                    nowNanos,
                    runtime.state().ids(),
                    id -> id.isIdle() && id.updatedAtMs() <= idleSinceMs
                            ? List.of(new TransactionRequest.Expire(id.name(), idleSinceMs))
                            : List.of());
        }
    }

    /** A delayed initialization implies a pending marker. */
    @Override
    public long sleepNanos(long nowNanos) {
        return hold == null && deadlines.isEmpty() && markers.isIdle() ? expiry.sleepNanos(nowNanos) : 0;
    }

    /** A request that fails is still due at the next check. */
    private void submit(List<TransactionRequest> requests) {
        List<TransactionCommand> commands = new ArrayList<>();
        for (TransactionRequest request : requests) {
            TransactionCommand command = new TransactionCommand(request, OptionalLong.empty(), 0, Request.NO_DEADLINE);
            var _ = command.reply().whenComplete((_, _) -> pendingInternal--);
            commands.add(command);
        }
        pendingInternal += commands.size();
        runtime.submitInternal(commands);
    }

    @Override
    public void close(Failure redirect) {
        markers.close();
        inits.failAll(redirect);
        // The runtime has resigned, so it redirects the delayed commands.
        endHold();
    }
}
