package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One long-polling fetch. It reads the partitions in order, each within the remaining response size. If that
 * yields too few bytes, it waits for commits on all of them and reads again. Each step starts the next, so only
 * one thread is active at a time.
 */
final class DelayedFetch {
    /** Memory is reserved after a read, so this bounds the work wasted when the reservation fails. */
    private static final int MAX_READ_BYTES = 4 << 20;

    /** Bounds the work of one fetch on aborted batches. The remaining partitions are returned empty. */
    private static final int MAX_DISCARDED_BYTES = 16 << 20;

    private static final class PartitionState {
        private final FetchApi.Partition request;
        private @Nullable PartitionReplica replica;
        private @Nullable Failure failure;
        private ReadOutcome.@Nullable Found found;

        PartitionState(FetchApi.Partition request) {
            this.request = request;
        }

        boolean endsLongPoll(Isolation isolation) {
            return failure != null || (found != null && found.endsLongPoll(request.offset(), isolation));
        }

        void discardBatches() {
            if (found != null) {
                found.memory().close();
                found = found.withoutBatches(request.offset());
            }
        }
    }

    private final PartitionRouter router;
    private final MonotonicClock clock;
    private final Quotas.Meter meter;
    private final RequestContext context;
    private final FetchApi.Request request;
    private final List<PartitionState> partitions = new ArrayList<>();
    private final CompletableFuture<List<Result<FetchedRecords>>> results = new CompletableFuture<>();
    private final long waitUntilNanos;
    private final long deadlineNanos;
    private final int maxResponseBytes;

    /** Set if the principal stayed over its quota for half of the timeout. The response is then empty. */
    private boolean isThrottled;

    private long fetchedBytes;
    private long discardedBytes;

    DelayedFetch(
            PartitionRouter router,
            MonotonicClock clock,
            Quotas.Meter meter,
            RequestContext context,
            FetchApi.Request request) {
        this.router = router;
        this.clock = clock;
        this.meter = meter;
        this.maxResponseBytes = meter.limit(request.maxBytes());
        this.context = context;
        this.request = request;
        long timeoutNanos = context.timeoutNanos(request.timeoutMs());
        long now = clock.nanos();
        this.deadlineNanos = now + timeoutNanos;
        this.waitUntilNanos = now + Math.min(TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs()), timeoutNanos);
    }

    CompletableFuture<List<Result<FetchedRecords>>> start() {
        var _ = meter.awaitPaid((deadlineNanos - clock.nanos()) / 2)
                .thenAccept(isPaid -> {
                    isThrottled = !isPaid;
                    route();
                })
                .exceptionally(thrown -> {
                    results.completeExceptionally(thrown);
                    return null;
                });
        return results;
    }

    private void route() {
        for (FetchApi.Partition requested : request.partitions()) {
            PartitionState partition = new PartitionState(requested);
            partitions.add(partition);
            try {
                PartitionReplica replica = router.localLeader(requested.id());
                partition.failure = PartitionRouter.topicMismatch(replica, requested.topicId());
                partition.replica = partition.failure == null ? replica : null;
            } catch (FailureException e) {
                partition.failure = e.failure();
            }
        }
        awaitBarriers();
    }

    /**
     * A deposed leader may still hold its lease. Only a quorum can confirm that an offset is beyond the end, and
     * {@code OFFSET_OUT_OF_RANGE} makes the consumer give up its position.
     */
    private boolean needsBarrier(FetchApi.Partition requested, PartitionReplica replica) {
        return request.linearizable() || requested.offset() > replica.view().highWatermark();
    }

    /** The read barriers run concurrently, since each takes a round trip to a quorum. */
    private void awaitBarriers() {
        AtomicInteger pending = new AtomicInteger(1);
        Runnable countDown = () -> {
            if (pending.decrementAndGet() == 0) {
                readFrom(0);
            }
        };
        for (PartitionState partition : partitions) {
            if (partition.replica != null && needsBarrier(partition.request, partition.replica)) {
                pending.incrementAndGet();
                partition.replica.awaitBarrier(deadlineNanos, countDown, failure -> {
                    partition.failure = failure;
                    countDown.run();
                });
            }
        }
        countDown.run();
    }

    private void readFrom(int index) {
        if (context.isCancelled()) {
            partitions.forEach(PartitionState::discardBatches);
            results.cancel(false);
            return;
        }
        for (int i = index; i < partitions.size(); i++) {
            PartitionState partition = partitions.get(i);
            if (partition.replica != null && partition.failure == null) {
                read(partition, partition.replica, i + 1);
                return;
            }
        }
        long missingBytes = Math.clamp(request.minBytes(), 1, maxResponseBytes) - fetchedBytes;
        if (missingBytes <= 0
                || isThrottled
                || clock.nanos() - waitUntilNanos >= 0
                || partitions.stream().anyMatch(partition -> partition.endsLongPoll(request.isolation()))) {
            meter.charge(fetchedBytes);
            results.complete(partitions.stream().map(this::result).toList());
        } else {
            awaitCommits(missingBytes);
        }
    }

    private void read(PartitionState partition, PartitionReplica replica, int nextIndex) {
        FetchApi.Partition requested = partition.request;
        boolean mayRead = !isThrottled && discardedBytes < MAX_DISCARDED_BYTES;
        int maxBytes = (int) Math.min(Math.min(requested.maxBytes(), MAX_READ_BYTES), maxResponseBytes - fetchedBytes);
        replica.read(new ReadRequest(
                requested.offset(),
                mayRead ? maxBytes : 0,
                mayRead && fetchedBytes == 0,
                requested.leaderEpoch(),
                request.isolation(),
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Found found -> onRead(partition, found);
                        case ReadOutcome.Failed(Failure failure) -> partition.failure = failure;
                    }
                    readFrom(nextIndex);
                }));
    }

    private void onRead(PartitionState partition, ReadOutcome.Found found) {
        partition.found = found;
        discardedBytes += found.discardedBytes();
        if (found.sizeBytes() == 0 || context.memory().reserveResponse(found.sizeBytes())) {
            fetchedBytes += found.sizeBytes();
            return;
        }
        partition.discardBatches();
        // With records from other partitions the client makes progress, and fetches the rest next time.
        if (fetchedBytes == 0) {
            partition.failure = FetchApi.responseMemoryExhausted();
        }
    }

    /** A waiting fetch holds no memory: it discards its batches and reads them again later. */
    private void awaitCommits(long missingBytes) {
        partitions.forEach(PartitionState::discardBatches);
        fetchedBytes = 0;
        discardedBytes = 0;
        context.memory().releaseResponses();
        CommitWaiter waiter = new CommitWaiter(missingBytes, waitUntilNanos, new CommitWaiter.Listener() {
            @Override
            public void onReady() {
                readFrom(0);
            }

            @Override
            public void onRejected(Failure failure) {
                results.completeExceptionally(failure.toException());
            }
        });
        context.onCancel(() -> {
            waiter.cancel();
            results.cancel(false);
        });
        for (PartitionState partition : partitions) {
            if (partition.replica != null && partition.found != null) {
                partition.replica.awaitCommit(
                        waiter, partition.found.endOffset(request.isolation()), request.isolation());
            }
        }
    }

    private Result<FetchedRecords> result(PartitionState partition) {
        if (partition.failure != null) {
            router.observer().onFetchError(partition.failure.reason());
            return router.failed(partition.failure);
        }
        ReadOutcome.Found found = Objects.requireNonNull(partition.found);
        router.observer().onFetched(partition.request.id().topic(), found.batches());
        return new Result.Ok<>(new FetchedRecords(found));
    }
}
