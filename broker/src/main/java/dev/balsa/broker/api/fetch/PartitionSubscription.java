package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.access.AccessWatch;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Streams one partition to one client. At any time it is either reading, sending, or waiting for a commit or for
 * the client. A slow client therefore causes no buffering, and only one thread is active at a time.
 */
final class PartitionSubscription implements CommitWaiter.Listener {
    private static final int READ_BYTES = 1 << 20;
    private static final long MIN_RESERVED_BYTES = 64 << 10;
    private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long BARRIER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MEMORY_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private enum State {
        ACTIVE,
        WAITING_FOR_CLIENT,
        CLOSED
    }

    private final PartitionRouter router;
    private final MonotonicClock clock;
    private final Quotas.Meter meter;
    private final Executor executor;
    private final PartitionReplica replica;
    private final RequestContext context;
    private final ResponseStream stream;
    private final FetchApi.Subscriber subscriber;
    private final Runnable onClose;
    private final AtomicReference<State> state = new AtomicReference<>(State.ACTIVE);
    private volatile @Nullable CommitWaiter waiter;
    private @Nullable AccessWatch watch;
    private Isolation isolation = Isolation.READ_UNCOMMITTED;
    private long offset;
    private long endOffset;
    private long lastSentNanos;
    /** Rises to the size of a read that did not fit, so that a large batch is not read again at every retry. */
    private long bytesBeforeRead = MIN_RESERVED_BYTES;

    PartitionSubscription(
            PartitionRouter router,
            MonotonicClock clock,
            Quotas.Meter meter,
            Executor executor,
            PartitionReplica replica,
            RequestContext context,
            ResponseStream stream,
            FetchApi.Subscriber subscriber,
            Runnable onClose) {
        this.router = router;
        this.clock = clock;
        this.meter = meter;
        this.executor = executor;
        this.replica = replica;
        this.context = context;
        this.stream = stream;
        this.subscriber = subscriber;
        this.onClose = onClose;
    }

    /** @param watcher starts to watch the principal's access, given the handler of its revocation */
    void start(FetchApi.Subscribe request, Function<Consumer<Failure>, AccessWatch> watcher) {
        stream.onReady(this::onClientReady);
        context.onCancel(this::cancel);
        watch = watcher.apply(failure -> executor.execute(() -> {
            fail(failure);
            cancel();
        }));
        context.memory().whenClosed(watch::close);
        lastSentNanos = clock.nanos();
        Runnable seek = () -> replica.bounds(bounds -> seek(request, bounds), this::fail);
        if (request.untilEnd()
                || request.fromLatest()
                || request.offset().orElse(0) > replica.view().highWatermark()) {
            // The end offset must cover every record that any leader acknowledged before this request.
            replica.awaitBarrier(clock.nanos() + BARRIER_TIMEOUT_NANOS, seek, this::fail);
        } else {
            seek.run();
        }
    }

    private void seek(FetchApi.Subscribe request, OffsetBounds bounds) {
        isolation = request.isolation();
        long latestOffset = bounds.endOffset(isolation);
        offset = request.offset().orElse(request.fromLatest() ? latestOffset : bounds.logStartOffset());
        endOffset = request.untilEnd() ? latestOffset : Long.MAX_VALUE;
        read();
    }

    @Override
    public void onReady() {
        read();
    }

    @Override
    public void onRejected(Failure failure) {
        fail(failure);
    }

    private void read() {
        if (state.get() == State.CLOSED) {
            return;
        }
        long delayNanos = meter.delayNanos();
        long untilKeepAliveNanos = lastSentNanos + KEEP_ALIVE_NANOS - clock.nanos();
        boolean isThrottled = delayNanos > 0 && offset < endOffset;
        if (isThrottled && untilKeepAliveNanos > 0) {
            pause(Math.min(delayNanos, untilKeepAliveNanos));
            return;
        }
        // The client has consumed the previous response by now.
        context.memory().releaseResponses();
        if (!context.memory().reserveResponse(bytesBeforeRead)) {
            awaitMemory();
            return;
        }
        boolean wantsBatches = !isThrottled && offset < endOffset;
        replica.read(new ReadRequest(
                offset,
                wantsBatches ? meter.limit(READ_BYTES) : 0,
                wantsBatches,
                0,
                isolation,
                outcome -> executor.execute(charge(outcome, isThrottled))));
    }

    /** Returns the next step. Batches are charged before they wait for the executor, where any number could pile up. */
    private Runnable charge(ReadOutcome outcome, boolean wasThrottled) {
        return switch (outcome) {
            case ReadOutcome.Failed(Failure failure) -> () -> fail(failure);
            case ReadOutcome.Found found -> {
                if (context.memory().growResponseTo(found.sizeBytes())) {
                    bytesBeforeRead = MIN_RESERVED_BYTES;
                    yield () -> onRead(found, wasThrottled);
                }
                bytesBeforeRead = found.sizeBytes();
                found.memory().close();
                yield this::awaitMemory;
            }
        };
    }

    private void onRead(ReadOutcome.Found found, boolean wasThrottled) {
        if (watch != null && watch.isRevoked()) {
            found.memory().close();
            return;
        }
        boolean empty = found.batches().isEmpty();
        boolean advances = found.nextOffset() > offset;
        boolean due = advances || clock.nanos() - lastSentNanos >= KEEP_ALIVE_NANOS;
        if (due && offset < endOffset && state.get() != State.CLOSED) {
            try {
                lastSentNanos = clock.nanos();
                router.observer().onFetched(replica.partition().topic(), found.batches());
                long nextOffset = subscriber.send(new FetchedRecords(found), offset);
                if (!empty && nextOffset == offset) {
                    awaitMemory();
                    return;
                }
                meter.charge(found.sizeBytes());
                offset = empty ? found.nextOffset() : nextOffset;
            } catch (FailureException e) {
                fail(e.failure());
                return;
            }
        }
        if (offset >= endOffset) {
            complete();
        } else if (!stream.isReady()) {
            awaitClient();
        } else if (found.download() != null) {
            CommitWaiter paused = pause(lastSentNanos + KEEP_ALIVE_NANOS - clock.nanos());
            var _ = found.download().whenComplete((_, _) -> paused.wake());
        } else if (!advances && !wasThrottled) {
            await(1, found.endOffset(isolation), isolation, lastSentNanos + KEEP_ALIVE_NANOS);
        } else {
            read();
        }
    }

    private CommitWaiter await(long minBytes, long beyondOffset, Isolation level, long deadlineNanos) {
        context.memory().releaseResponses();
        CommitWaiter next = new CommitWaiter(minBytes, deadlineNanos, this);
        waiter = next;
        replica.awaitCommit(next, beyondOffset, level);
        return next;
    }

    /** The budget does not signal free memory, so this polls. */
    private void awaitMemory() {
        pause(MEMORY_RETRY_NANOS);
    }

    /** Uses a waiter that can only time out. */
    private CommitWaiter pause(long nanos) {
        return await(Long.MAX_VALUE, Long.MAX_VALUE, Isolation.READ_UNCOMMITTED, clock.nanos() + nanos);
    }

    private void awaitClient() {
        stream.setStalled(true);
        // Check again: the ready handler may have run before the state changed.
        if (state.compareAndSet(State.ACTIVE, State.WAITING_FOR_CLIENT) && stream.isReady()) {
            onClientReady();
        }
    }

    private void onClientReady() {
        if (state.compareAndSet(State.WAITING_FOR_CLIENT, State.ACTIVE)) {
            stream.setStalled(false);
            read();
        }
    }

    private void complete() {
        if (close()) {
            stream.setStalled(true);
            stream.complete();
        }
    }

    private void fail(Failure failure) {
        if (close()) {
            stream.fail(withPartition(failure, replica.partition()));
        }
    }

    static FailureException withPartition(Failure failure, PartitionId partition) {
        return failure.with("topic", partition.topic())
                .with("partition", Integer.toString(partition.partition()))
                .toException();
    }

    private void cancel() {
        close();
        CommitWaiter last = waiter;
        if (last != null) {
            last.cancel();
        }
    }

    private boolean close() {
        boolean first = state.getAndSet(State.CLOSED) != State.CLOSED;
        if (first) {
            onClose.run();
        }
        return first;
    }
}
