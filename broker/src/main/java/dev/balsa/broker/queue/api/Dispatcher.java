package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ReceiveResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Matches the receive calls of one queue with the sources that have records. A source is a partition or a broker.
 *
 * <p>A call acquires from one source at a time, and sources take turns. An empty source leaves the rotation until its
 * watch fires, which all calls share, so the cost of a call does not grow with the number of idle sources. A source
 * that fails or is slow leaves it until it responds to a probe.
 *
 * <p>{@link #receive} and {@link #watch} are thread-safe. Everything else runs on the serial executor.
 */
final class Dispatcher {
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The least busy of this many sources is chosen, so that a frozen one cannot absorb all consumers. */
    private static final int CHOICES = 3;

    /** A client can learn of a record before a watch fires. With more sources, a call relies on the watches anyway. */
    private static final int MAX_RECHECKED = 32;

    /** These concern one caller, and say nothing about the source. */
    private static final Set<ErrorReason> CALLER_ERRORS = Set.of(
            ErrorReason.THROTTLED,
            ErrorReason.CREDENTIALS_INVALID,
            ErrorReason.AUTHENTICATION_UNAVAILABLE,
            ErrorReason.GROUP_AUTHORIZATION_FAILED,
            ErrorReason.TOPIC_AUTHORIZATION_FAILED);

    /** Equal sources are interchangeable. */
    interface Source {
        /** Locks and returns available records, without waiting for any. */
        CompletableFuture<ReceiveResponse> acquire(Demand demand);

        /** Completes once records may be available, which may be at once. Locks nothing, and can be cancelled. */
        CompletableFuture<?> watch();

        /**
         * Completes once the source is worth another attempt.
         *
         * @param suspect the acquisition that has failed or is slow
         */
        CompletableFuture<?> probe(CompletableFuture<?> suspect);
    }

    private enum State {
        READY,
        EMPTY,
        SUSPENDED,
        REMOVED
    }

    private static final class Slot {
        final Source source;
        State state = State.READY;
        int attempts;

        /** Counts state changes, so that a watch or probe from an earlier state is ignored. */
        int moves;

        /** The watch or the probe. */
        @Nullable
        CompletableFuture<?> signal;

        CompletableFuture<?> suspect = CompletableFuture.completedFuture(null);

        Slot(Source source) {
            this.source = source;
        }
    }

    private static final class Call {
        final Demand demand;
        final CompletableFuture<ReceiveResponse> response = new CompletableFuture<>();
        final Set<Slot> tried = new HashSet<>();
        final boolean isLongPoll;
        final long startNanos;
        boolean mayWait;

        @Nullable
        Failure rejection;

        Call(Demand demand, boolean isLongPoll, long startNanos) {
            this.startNanos = startNanos;
            this.demand = demand;
            this.isLongPoll = isLongPoll;
            this.mayWait = isLongPoll;
        }
    }

    private record Attempt(Call call, Slot slot, CompletableFuture<ReceiveResponse> result, long startNanos) {}

    private final MonotonicClock clock;
    private final ScheduledExecutorService timer;
    private final SerialExecutor serial;
    private final Consumer<ReceiveResponse> giveBack;
    private final Map<Source, Slot> slots = new LinkedHashMap<>();
    private final SequencedSet<Slot> ready = new LinkedHashSet<>();
    private final SequencedSet<Slot> suspended = new LinkedHashSet<>();
    private final SequencedSet<Call> waiting = new LinkedHashSet<>();
    private final Deque<CompletableFuture<Boolean>> watchers = new ArrayDeque<>();
    private final Set<Attempt> attempts = new LinkedHashSet<>();
    private Failure lastFailure = Failures.noLeader("no leader is known at the moment");
    private @Nullable Failure ifEmpty;
    private boolean failsAtOnce;
    private boolean isClosed;

    /** @param giveBack unlocks records whose call has ended */
    Dispatcher(
            MonotonicClock clock,
            ScheduledExecutorService timer,
            SerialExecutor serial,
            Consumer<ReceiveResponse> giveBack) {
        this.serial = serial;
        this.giveBack = giveBack;
        this.clock = clock;
        this.timer = timer;
    }

    /**
     * Returns the records of one source. After the wait, the response is empty, or fails if no source works. The caller
     * may end the call by completing the future; records that arrive later are given back.
     */
    CompletableFuture<ReceiveResponse> receive(Demand demand, long waitNanos) {
        Call call = new Call(demand, waitNanos > 0, clock.nanos());
        if (call.isLongPoll) {
            limit(call.response, waitNanos, () -> endWait(call), () -> waiting.remove(call));
        }
        serial.execute(() -> advance(call));
        return call.response;
    }

    /** Completes with true once a call would not have to wait, and with false after the timeout. Can be cancelled. */
    CompletableFuture<Boolean> watch(long timeoutNanos) {
        CompletableFuture<Boolean> watcher = new CompletableFuture<>();
        serial.execute(() -> {
            watchers.add(watcher);
            wake();
        });
        limit(watcher, timeoutNanos, () -> watcher.complete(false), () -> watchers.removeIf(CompletableFuture::isDone));
        return watcher;
    }

    private void limit(CompletableFuture<?> wait, long nanos, Runnable onTimeout, Runnable onEnd) {
        try {
            var timeout = timer.schedule(() -> serial.execute(onTimeout), nanos, TimeUnit.NANOSECONDS);
            var _ = wait.whenComplete((_, _) -> {
                timeout.cancel(false);
                serial.execute(onEnd);
            });
        } catch (RejectedExecutionException e) {
            wait.completeExceptionally(
                    Failures.noLeader("this broker is stopping").toException());
        }
    }

    /** @param ifNone the error of calls while there is no source */
    void setSources(SequencedSet<Source> sources, Failure ifNone) {
        if (!isClosed) {
            replaceSources(sources, ifNone);
        }
    }

    /**
     * @param failure the error that replaces an empty response, or null for none
     * @param atOnce whether calls fail without waiting, because another broker is more likely to have records
     */
    void failIfEmpty(@Nullable Failure failure, boolean atOnce) {
        ifEmpty = failure;
        failsAtOnce = atOnce;
        if (atOnce) {
            List.copyOf(waiting).forEach(this::endWait);
        }
    }

    boolean isSuspended(Source source) {
        Slot slot = slots.get(source);
        return slot != null && slot.state == State.SUSPENDED;
    }

    private void replaceSources(Set<Source> sources, Failure ifNone) {
        for (Slot slot : List.copyOf(slots.values())) {
            if (!sources.contains(slot.source)) {
                slots.remove(slot.source);
                move(slot, State.REMOVED);
            }
        }
        for (Source source : sources) {
            if (!slots.containsKey(source)) {
                Slot slot = new Slot(source);
                slots.put(source, slot);
                ready.add(slot);
            }
        }
        if (slots.isEmpty()) {
            lastFailure = ifNone;
        }
        if (!isWorthWaiting()) {
            List.copyOf(waiting).forEach(this::endWait);
        }
        wake();
    }

    /** Ends all watches, and fails the waiting calls and later ones. */
    void close(Failure failure) {
        isClosed = true;
        replaceSources(Set.of(), failure);
    }

    /** Suspends slow sources and probes suspended ones. Call it a few times per second. */
    void tick() {
        for (Attempt attempt : List.copyOf(attempts)) {
            if (clock.nanos() - attempt.startNanos() < SLOW_NANOS) {
                break;
            }
            if (attempt.slot().state == State.REMOVED) {
                // A frozen broker would hold the call until its deadline.
                attempts.remove(attempt);
                advance(attempt.call());
            } else {
                suspend(attempt, Failures.noLeader("the leaders of the queue's partitions do not respond"));
            }
        }
        for (Slot slot : suspended) {
            if (slot.signal == null) {
                await(slot, slot.source.probe(slot.suspect));
            }
        }
        wake();
    }

    private void endWait(Call call) {
        call.mayWait = false;
        if (waiting.remove(call)) {
            finish(call);
        }
    }

    private void advance(Call call) {
        if (call.response.isDone()) {
            return;
        }
        Slot slot = choose(call);
        if (slot != null) {
            start(call, slot);
        } else if (call.mayWait && call.rejection == null && isWorthWaiting()) {
            call.tried.clear();
            waiting.add(call);
        } else {
            finish(call);
        }
    }

    private void finish(Call call) {
        Failure unavailable = isUnavailable() ? lastFailure : ifEmpty;
        Failure failure = call.rejection == null ? unavailable : call.rejection;
        if (failure == null) {
            call.response.complete(ReceiveResponse.getDefaultInstance());
        } else {
            call.response.completeExceptionally(failure.toException());
        }
    }

    private boolean isWorthWaiting() {
        return !isClosed && !failsAtOnce && !(slots.isEmpty() && lastFailure.reason() == ErrorReason.NOT_LEADER);
    }

    private boolean isUnavailable() {
        return suspended.size() == slots.size();
    }

    private @Nullable Slot choose(Call call) {
        Slot best = null;
        int choices = 0;
        for (Slot slot : ready) {
            if (!call.tried.contains(slot)) {
                best = best == null || slot.attempts < best.attempts ? slot : best;
                if (best.attempts == 0 || ++choices == CHOICES) {
                    break;
                }
            }
        }
        if (best != null || call.isLongPoll) {
            return best;
        }
        // A call that does not wait gets neither an outdated error nor an outdated empty response.
        if (isUnavailable()) {
            return call.tried.isEmpty() && !suspended.isEmpty() ? suspended.getFirst() : null;
        }
        if (call.demand.isLongPoll() || slots.size() > MAX_RECHECKED) {
            return null;
        }
        return slots.values().stream()
                .filter(slot -> slot.state == State.EMPTY && !call.tried.contains(slot))
                .findFirst()
                .orElse(null);
    }

    private void start(Call call, Slot slot) {
        if (slot.state == State.READY) {
            ready.addLast(slot);
        }
        slot.attempts++;
        call.tried.add(slot);
        long startNanos = clock.nanos();
        var attempt = new Attempt(call, slot, Futures.attempt(() -> slot.source.acquire(call.demand)), startNanos);
        attempts.add(attempt);
        var _ = attempt.result().whenComplete((records, thrown) -> serial.execute(() -> end(attempt, records, thrown)));
    }

    private void end(Attempt attempt, @Nullable ReceiveResponse records, @Nullable Throwable thrown) {
        Call call = attempt.call();
        Slot slot = attempt.slot();
        boolean isAwaited = attempts.remove(attempt);
        slot.attempts--;
        if (records == null) {
            Failure failure = Futures.failure(thrown);
            if (CALLER_ERRORS.contains(failure.reason())) {
                call.rejection = failure;
            } else {
                suspend(attempt, failure);
            }
        } else if (records.getDeliveriesCount() > 0) {
            if (!isAwaited || !call.response.complete(afterWait(records, attempt.startNanos() - call.startNanos))) {
                giveBack.accept(records);
            }
            move(slot, State.READY);
            // The number of calls at work doubles for as long as they all get records.
            for (int i = 0; i < 2 && slot.state == State.READY; i++) {
                wakeOne(slot);
            }
        } else if (move(slot, State.EMPTY)) {
            await(slot, slot.source.watch());
        }
        if (isAwaited) {
            advance(call);
        }
        wake();
    }

    /** Adds time that has passed before the records were locked to {@code waited_ms}. */
    static ReceiveResponse afterWait(ReceiveResponse records, long nanos) {
        int waitedMs = (int) TimeUnit.NANOSECONDS.toMillis(nanos);
        return waitedMs == 0 || records.getDeliveriesCount() == 0
                ? records
                : records.toBuilder()
                        .setWaitedMs(records.getWaitedMs() + waitedMs)
                        .build();
    }

    private void suspend(Attempt attempt, Failure failure) {
        Slot slot = attempt.slot();
        if (slot.state != State.REMOVED) {
            move(slot, State.SUSPENDED);
            slot.suspect = attempt.result();
            lastFailure = failure;
        }
    }

    /** Returns whether the state has changed. */
    private boolean move(Slot slot, State state) {
        if (slot.state == state || slot.state == State.REMOVED) {
            return false;
        }
        slot.state = state;
        slot.moves++;
        if (slot.signal != null) {
            slot.signal.cancel(false);
            slot.signal = null;
        }
        ready.remove(slot);
        suspended.remove(slot);
        if (state == State.READY) {
            ready.add(slot);
        } else if (state == State.SUSPENDED) {
            suspended.add(slot);
        }
        return true;
    }

    private void await(Slot slot, CompletableFuture<?> signal) {
        slot.signal = signal;
        int moves = slot.moves;
        var _ = signal.whenComplete((_, thrown) -> serial.execute(() -> {
            if (slot.moves == moves) {
                slot.signal = null;
                if (thrown != null) {
                    lastFailure = Futures.failure(thrown);
                }
                move(slot, thrown == null ? State.READY : State.SUSPENDED);
                if (thrown == null) {
                    // Even if the source is busy: that attempt may hang on one partition of a broker.
                    wakeOne(slot);
                }
                wake();
            }
        }));
    }

    /** Sends one waiting call to each ready source that has none. */
    private void wake() {
        while (!waiting.isEmpty()) {
            Optional<Slot> unused =
                    ready.stream().filter(slot -> slot.attempts == 0).findFirst();
            if (unused.isEmpty()) {
                break;
            }
            wakeOne(unused.get());
        }
        while (!watchers.isEmpty() && (!ready.isEmpty() || isUnavailable())) {
            watchers.removeFirst().complete(true);
        }
    }

    private void wakeOne(Slot slot) {
        Call call = waiting.isEmpty() ? null : waiting.removeFirst();
        if (call != null && !call.response.isDone()) {
            start(call, slot);
        }
    }
}
