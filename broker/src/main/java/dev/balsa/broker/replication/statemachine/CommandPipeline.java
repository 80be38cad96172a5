package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.replication.statemachine.PendingResponses.Response;
import dev.balsa.broker.replication.statemachine.StateMachine.Batch;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Queues, decides and proposes the commands of one leader term. Commands accumulate while the maximum number of entries
 * is in flight, so batches form without a linger timer. Discarded with its uncommitted state when the term ends. Event
 * loop only.
 */
final class CommandPipeline<S, C extends Request<?>, R> {
    private static final long MAX_PENDING_BYTES = 32L << 20;
    private static final long MAX_BATCH_BYTES = 1 << 20;

    /** The part of the queue that principals leave to requests without an owner, such as transaction markers. */
    private static final int RESERVE_DIVISOR = 16;

    /** An uncommitted entry of this term and the state after it. */
    record InFlight<S, R>(long index, Batch<R> batch, S state) {}

    private record Proposing<S, R>(Batch<R> batch, S state, List<Response<S>> responses) {}

    private final int term;
    private final RaftGroup group;
    private final StateMachine<S, C, R> machine;
    private final StateMachineRuntime.Options options;
    private final RuntimeErrors errors;
    private final Supplier<Checkpoint<S>> applied;
    private final ArrayDeque<C> queue = new ArrayDeque<>();
    private final ArrayDeque<InFlight<S, R>> inFlight = new ArrayDeque<>();
    private final PendingResponses<S> responses;
    private final FairShares requestShares = new FairShares();
    private final FairShares byteShares = new FairShares();

    /** Null until the first entry of this term is applied. */
    private StateMachine.@Nullable Leader<S, C, R> leader;

    private @Nullable Proposing<S, R> proposing;
    private int pendingRequests;
    private long pendingBytes;

    CommandPipeline(
            int term,
            RaftGroup group,
            StateMachine<S, C, R> machine,
            StateMachineRuntime.Options options,
            Supplier<Checkpoint<S>> applied) {
        this.term = term;
        this.group = group;
        this.machine = machine;
        this.options = options;
        this.errors = new RuntimeErrors(options.name());
        this.applied = applied;
        this.responses = new PendingResponses<>(group, errors, this::sendConfirmed);
    }

    int term() {
        return term;
    }

    /** Whether commands and reads are executed rather than queued. */
    boolean isServing() {
        return leader != null && leader.isReady();
    }

    S latestState() {
        return inFlight.isEmpty() ? applied.get().state() : inFlight.getLast().state();
    }

    /** Applies an eviction to the uncommitted states, from which later states derive. */
    void evict(UnaryOperator<S> eviction) {
        for (int left = inFlight.size(); left > 0; left--) {
            InFlight<S, R> entry = inFlight.remove();
            inFlight.add(new InFlight<>(entry.index(), entry.batch(), eviction.apply(entry.state())));
        }
        if (proposing != null) {
            proposing = new Proposing<>(proposing.batch(), eviction.apply(proposing.state()), proposing.responses());
        }
    }

    void submit(C command) {
        if (leader != null) {
            leader.onSubmit(command);
        }
        if (admit(command)) {
            enqueue(List.of(command));
        }
    }

    void enqueue(List<C> commands) {
        queue.addAll(commands);
        decide();
    }

    void read(Response<S> response) {
        if (admit(response.request())) {
            responses.awaitReadIndex(List.of(response), 0);
        }
    }

    private boolean admit(Request<?> request) {
        if (pendingRequests >= options.maxPendingRequests() || pendingBytes + request.sizeBytes() > MAX_PENDING_BYTES) {
            request.fail(errors.overloaded());
            return false;
        }
        String owner = request.owner();
        if (!owner.equals(FairShares.ANONYMOUS)
                && !(isFair(requestShares, owner, 1, pendingRequests, options.maxPendingRequests())
                        && isFair(byteShares, owner, request.sizeBytes(), pendingBytes, MAX_PENDING_BYTES))) {
            request.fail(errors.overShare(owner));
            return false;
        }
        requestShares.add(owner, 1);
        byteShares.add(owner, request.sizeBytes());
        pendingRequests++;
        pendingBytes += request.sizeBytes();
        request.onRelease(() -> {
            requestShares.add(owner, -1);
            byteShares.add(owner, -request.sizeBytes());
            pendingRequests--;
            pendingBytes -= request.sizeBytes();
        });
        return true;
    }

    private static boolean isFair(FairShares shares, String owner, long amount, long used, long max) {
        long free = max - max / RESERVE_DIVISOR - used;
        return amount <= free && shares.admits(owner, amount, free);
    }

    /** Proposes one entry at a time, because the next round must know whether Raft accepted this one. */
    private void decide() {
        while (leader != null
                && leader.isReady()
                && proposing == null
                && inFlight.size() < options.maxEntriesInFlight()
                && !queue.isEmpty()) {
            decide(leader.newRound(latestState()));
        }
    }

    private void decide(StateMachine.Round<S, C, R> round) {
        List<Response<S>> decided = new ArrayList<>();
        long bytes = 0;
        while (!queue.isEmpty()
                && decided.size() < options.maxCommandsPerEntry()
                && bytes < MAX_BATCH_BYTES
                && !round.isFull()) {
            C command = queue.remove();
            if (Objects.requireNonNull(leader).defer(command, round::state)) {
                continue;
            }
            bytes += command.sizeBytes();
            try {
                decided.add(new Response<>(command, round.decide(command)));
            } catch (FailureException e) {
                decided.add(new Response<>(command, _ -> command.fail(e.failure())));
            }
        }
        Batch<R> batch = round.finish();
        if (batch.records().isEmpty()) {
            responses.awaitReadIndex(
                    decided, inFlight.isEmpty() ? 0 : inFlight.getLast().index());
        } else {
            proposing = new Proposing<>(batch, round.state(), decided);
            // A term has one open proposal at most, so the term identifies it.
            group.propose(
                    term,
                    List.of(new RecordProposal(
                            machine.encode(batch), batch.records().size(), batch.timeMs())));
        }
    }

    void onProposed(long index) {
        Proposing<S, R> accepted = Objects.requireNonNull(proposing);
        proposing = null;
        inFlight.add(new InFlight<>(index, accepted.batch(), accepted.state()));
        responses.awaitCommit(accepted.responses(), index);
        decide();
    }

    void onRejected(RejectReason reason) {
        failProposal(errors.rejected(reason));
        decide();
    }

    private void failProposal(Failure failure) {
        Proposing<S, R> failed = proposing;
        proposing = null;
        if (failed != null) {
            failed.responses().forEach(response -> response.request().fail(failure));
        }
    }

    /** Removes and returns the committed entry if this pipeline proposed it. */
    @Nullable
    InFlight<S, R> takeCommitted(Entry entry) {
        return !inFlight.isEmpty() && inFlight.getFirst().index() == entry.index() ? inFlight.remove() : null;
    }

    /** An entry of this term has been applied. */
    void onApplied(Entry entry, List<R> records) {
        if (leader == null) {
            leader = machine.lead();
        }
        leader.onCommit(records, applied.get().state());
        sendConfirmed();
        decide();
    }

    private void sendConfirmed() {
        if (isServing()) {
            responses.sendConfirmed(applied.get());
        }
    }

    void tick(long nowNanos) {
        List<C> expired = new ArrayList<>();
        queue.removeIf(command -> command.isExpired(nowNanos) && expired.add(command));
        expired.forEach(command -> command.fail(errors.noQuorum()));
        sendConfirmed();
        responses.tick(nowNanos, applied.get().index());
        if (leader != null && leader.isReady()) {
            leader.tick(nowNanos);
        }
        decide();
    }

    long sleepNanos(long nowNanos) {
        return leader != null && leader.isReady() && queue.isEmpty() && responses.isIdle()
                ? leader.sleepNanos(nowNanos)
                : 0;
    }

    void close(Failure redirect) {
        queue.forEach(command -> command.fail(redirect));
        queue.clear();
        failProposal(errors.leadershipLost());
        responses.failAll(redirect, applied.get().index());
        if (leader != null) {
            leader.close(redirect);
        }
    }
}
