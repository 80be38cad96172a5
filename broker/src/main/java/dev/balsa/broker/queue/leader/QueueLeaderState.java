package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.queue.state.QueueChange;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.broker.queue.state.RecordStatus;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One queue on its partition's leader. Collects calls, and decides them in the next round. Event loop only. */
final class QueueLeaderState {
    private static final int MAX_CALLS = 10_000;
    private static final long READ_WAIT_MS = 1_000;
    private static final long REMEMBER_MS = TimeUnit.MINUTES.toMillis(5);
    private static final int MIN_REMEMBERED = 16;
    private static final long MEMORY_CHECK_MS = 1_000;
    private static final long KEEP_KEYS_MS = 10_000;

    /** The header of an entry, which a request has to itself unless the queue is busy. */
    private static final int ENTRY_BYTES = 64;

    private record Call(CompletableFuture<?> done, Consumer<QueueRound> decide) {}

    /** A request whose acknowledgements are decided. */
    private record Acquirer(
            QueueRequest request,
            Map<Integer, Failure> ackFailures,
            long deadlineNanos,
            CompletableFuture<QueueResult> done) {}

    private final QueueHost host;
    private final QueueClock clock;
    private final Runnable wake;
    private final WorkingState working;
    private final QueueDecider decider;
    private final DeadLetterPath deadLetters;
    private final AvailabilityWatches watches;
    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private final ArrayDeque<Acquirer> acquirers = new ArrayDeque<>();
    private final StateShares.Share share;
    private RecordSelector selector;
    private long memoryCheckNanos;
    private long keepKeysNanos;
    private long forgetNanos;

    /** @param wake asks for a round that includes this queue */
    QueueLeaderState(QueueHost host, QueueClock clock, QueuePolicy policy, Runnable wake) {
        this.host = host;
        this.clock = clock;
        this.wake = wake;
        this.share = host.shared().memory().shares.open(policy.queueId());
        this.working = new WorkingState(host.committed().queues().find(policy.queueId()), policy, share);
        this.decider = new QueueDecider(working, clock, host.leadership().term());
        this.deadLetters = new DeadLetterPath(host, working, clock, wake);
        this.watches = new AvailabilityWatches(clock);
        this.selector = new RecordSelector(host, working, new BatchCache(host, clock, policy.isolation(), wake));
        this.forgetNanos = clock.inMs(REMEMBER_MS);
        decider.takeOver(host.reads().highWatermark());
    }

    void acknowledgeAndAcquire(QueueRequest request, CompletableFuture<QueueResult> done) {
        submit(done, _ -> {
            // Acknowledgements never wait for a read.
            long deadlineNanos = request.acks().isEmpty() ? clock.inMs(READ_WAIT_MS) : 0;
            long changedBytes = working.changedBytes();
            acquirers.add(
                    new Acquirer(request, decider.acknowledge(request.holder(), request.acks()), deadlineNanos, done));
            meter(request, changedBytes);
            watches.onAcquisition(request.maxRecords());
        });
    }

    private void meter(QueueRequest request, long changedBytesBefore) {
        if (working.changedBytes() > changedBytesBefore) {
            request.caller().meter().accept(ENTRY_BYTES + working.changedBytes() - changedBytesBefore);
        }
    }

    void watch(int maxRecords, CompletableFuture<Void> done) {
        if (watches.add(maxRecords, done)) {
            wake.run();
        } else {
            throttle(done);
        }
    }

    void undo(List<AcquiredRange> acquired, CompletableFuture<Void> done) {
        submit(done, round -> {
            decider.undo(acquired);
            round.respond(done, false, () -> done.complete(null));
        });
    }

    void releaseHolder(String holder, boolean mayBeWorking, CompletableFuture<Void> done) {
        submit(done, round -> {
            serveAcquirers(acquirer -> {
                boolean isReleased = acquirer.request().holder().equals(holder);
                if (isReleased) {
                    respond(round, acquirer, new Acquisition(acquirer.request()), null);
                }
                return isReleased;
            });
            if (!mayBeWorking || !working.policy().isKeyOrdered()) {
                decider.releaseHolder(holder);
            }
            round.respond(done, false, () -> done.complete(null));
        });
    }

    void reset(long offset, boolean validateOnly, CompletableFuture<PartitionQueues.Moved> done) {
        submit(done, round -> {
            decider.expireBefore(host.reads().startOffset());
            QueueState state = working.state();
            long locked = state.count(RecordStatus.ACQUIRED);
            long unwritten = state.count(RecordStatus.DEAD_LETTERING);
            if (locked + unwritten > 0) {
                Failure failure = Failure.of(
                        ErrorReason.GROUP_NOT_EMPTY,
                        "the queue has " + locked + " locked records and " + unwritten + " unwritten dead letters in "
                                + host.partition()
                                + "; stop its consumers, and wait until `balsa queue describe` shows none");
                round.respond(done, true, () -> done.completeExceptionally(failure.toException()));
                return;
            }
            PartitionQueues.Moved moved = new PartitionQueues.Moved(
                    QueueReporter.firstUnfinished(state, 0),
                    Math.clamp(offset, host.reads().startOffset(), host.reads().highWatermark()));
            if (!validateOnly && !done.isDone()) {
                working.change(new QueueChange.Reset(moved.newStartOffset()));
                discardBatches(working.policy().isolation());
            }
            round.respond(done, true, () -> done.complete(moved));
        });
    }

    private void submit(CompletableFuture<?> done, Consumer<QueueRound> decide) {
        if (calls.size() + acquirers.size() >= MAX_CALLS) {
            throttle(done);
        } else {
            calls.add(new Call(done, decide));
            wake.run();
        }
    }

    private void throttle(CompletableFuture<?> done) {
        done.completeExceptionally(Failure.of(
                        ErrorReason.THROTTLED,
                        "too many calls wait for this queue in " + host.partition() + "; try again shortly")
                .withRetryAfterMs(100)
                .toException());
    }

    private void discardBatches(Isolation isolation) {
        selector.cache().close();
        selector = new RecordSelector(host, working, new BatchCache(host, clock, isolation, wake));
    }

    /** All earlier rounds must be committed. */
    void decide(QueueRound round, QueuePolicy policy) {
        if (policy.isolation() != working.policy().isolation()) {
            discardBatches(policy.isolation());
        }
        working.setPolicy(policy);
        checkMemory();
        deadLetters.run();
        while (!calls.isEmpty()) {
            calls.remove().decide().accept(round);
        }
        decider.endTimers();
        decider.expireBefore(host.reads().startOffset());
        selector.cache().beginRound();
        serveAcquirers(acquirer -> acquire(round, acquirer));
        if (!watches.isEmpty()) {
            watches.wake(selector.deliverable());
            if (selector.cache().takeNewProblem()) {
                // An unreadable queue must not look empty.
                watches.wakeAll();
            }
        }
        selector.passFinalGap();
        selector.cache().endRound();
        boolean isExceeded = working.chargedShare().isExceeded();
        if (remembersMany() && (clock.nanos() >= forgetNanos || isExceeded)) {
            working.change(new QueueChange.Forget(MIN_REMEMBERED));
        }
        addChanges(round);
        if (deadLetters.isDue()) {
            wake.run();
        }
    }

    /** Frees the keys of a queue that is idle, or that has more than its share since others have grown. */
    private void checkMemory() {
        if (!calls.isEmpty() || !watches.isEmpty()) {
            keepKeysNanos = clock.inMs(KEEP_KEYS_MS);
        }
        if (clock.nanos() >= memoryCheckNanos) {
            memoryCheckNanos = clock.inMs(MEMORY_CHECK_MS);
            if (hasManyKeys()
                    && (clock.nanos() >= keepKeysNanos || working.chargedShare().isExceeded())) {
                working.forgetKeys();
            }
        }
    }

    private boolean hasManyKeys() {
        KeyOrder keys = working.keys();
        return keys != null && keys.size() > RecordSelector.MIN_RECORDS;
    }

    private void addChanges(QueueRound round) {
        List<QueueChange> changes = working.takeChanges();
        for (QueueChange change : changes) {
            round.payload().add(working.policy().queueId(), change);
            if (change instanceof QueueChange.Finish finish) {
                selector.cache().onFinished(finish.firstOffset(), finish.endOffset(), working.state());
            }
        }
        if (!changes.isEmpty()) {
            forgetNanos = clock.inMs(REMEMBER_MS);
        }
    }

    private boolean remembersMany() {
        return working.state().rememberedCount() > 2 * MIN_REMEMBERED;
    }

    /** Visits each acquirer once, in order, and keeps those that were not served. */
    private void serveAcquirers(Predicate<Acquirer> serve) {
        for (int left = acquirers.size(); left > 0; left--) {
            Acquirer acquirer = acquirers.remove();
            if (!serve.test(acquirer)) {
                acquirers.add(acquirer);
            }
        }
    }

    /** Returns false if the request waits for a read. */
    private boolean acquire(QueueRound round, Acquirer acquirer) {
        Acquisition acquisition = new Acquisition(acquirer.request());
        Failure failure = null;
        if (acquirer.request().maxRecords() > 0 && !acquirer.done().isDone()) {
            long changedBytes = working.changedBytes();
            share.setPrincipal(acquirer.request().caller().principal());
            acquisition.fill(selector, decider, working.policy());
            meter(acquirer.request(), changedBytes);
            if (acquisition.ranges().isEmpty() && selector.cache().hasMissed()) {
                failure = selector.cache().failure();
                if (failure == null && clock.nanos() < acquirer.deadlineNanos()) {
                    return false;
                }
            }
        }
        respond(round, acquirer, acquisition, failure);
        return true;
    }

    private void respond(QueueRound round, Acquirer acquirer, Acquisition acquisition, @Nullable Failure failure) {
        QueueResult result = new QueueResult(
                acquirer.ackFailures(),
                acquisition.ranges(),
                acquisition.batches(),
                acquisition.attempt(),
                failure,
                working.policy().lockMs());
        boolean hasAcks = !acquirer.request().acks().isEmpty();
        if (!hasAcks && result.acquired().isEmpty()) {
            acquirer.done().complete(result);
            return;
        }
        round.respond(acquirer.done(), true, () -> {
            decider.onDelivered(result.acquired());
            if (!acquirer.done().complete(result) && !result.acquired().isEmpty()) {
                calls.addFirst(new Call(acquirer.done(), _ -> decider.undo(result.acquired())));
                wake.run();
            }
        });
    }

    /** When the queue needs a round if nothing else happens. */
    long deadlineNanos() {
        RecordRange timed = working.firstTimed();
        long nanos = Math.min(
                deadLetters.deadlineNanos(),
                Math.min(watches.deadlineNanos(), selector.cache().deadlineNanos()));
        nanos = timed == null ? nanos : Math.min(nanos, timed.deadlineNanos());
        nanos = acquirers.isEmpty()
                ? nanos
                : Math.min(nanos, acquirers.getFirst().deadlineNanos());
        if (hasManyKeys() || (selector.isShortOfMemory() && !watches.isEmpty())) {
            nanos = Math.min(nanos, memoryCheckNanos);
        }
        return remembersMany() ? Math.min(nanos, forgetNanos) : nanos;
    }

    boolean isWatched() {
        return !watches.isEmpty();
    }

    boolean hasRecordsBefore(long offset) {
        RecordRange first = working.state().ceiling(0);
        return first != null && first.firstOffset() < offset;
    }

    long blocked() {
        KeyOrder keys = working.keys();
        return keys == null ? 0 : keys.blocked();
    }

    Optional<String> problem() {
        return deadLetters.problem().or(selector::problem);
    }

    /** No round runs until there is space, and the queues of other partitions need the memory meanwhile. */
    void onDiskFull(Failure failure) {
        failCalls(failure);
        selector.cache().clear();
        deadLetters.freeBatches();
    }

    /** Fails the calls that no round has taken. */
    void failCalls(Failure failure) {
        while (!calls.isEmpty()) {
            calls.remove().done().completeExceptionally(failure.toException());
        }
        while (!acquirers.isEmpty()) {
            acquirers.remove().done().completeExceptionally(failure.toException());
        }
    }

    void close(Failure failure) {
        failCalls(failure);
        watches.wakeAll();
        selector.cache().close();
        deadLetters.close();
        share.setHeldBytes(0);
    }
}
