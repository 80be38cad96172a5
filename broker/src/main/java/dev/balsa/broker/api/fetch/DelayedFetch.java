package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaView;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One long-polling fetch. It reads the pending partitions. If that yields too few bytes, it waits for commits, and then
 * reads the partitions that have changed. Each step starts the next, so only one thread is active at a time.
 *
 * <p>Tiered records never delay others. A fetch that has nothing else waits for their download as it does for commits.
 * If it is no long poll, it waits briefly and then reports an error, since its client may take silence for the end.
 */
final class DelayedFetch {
    /** How long a fetch without a maximum wait may wait for the object store. */
    static final long DOWNLOAD_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final PartitionRouter router;
    private final MonotonicClock clock;
    private final Quotas.Meter meter;
    private final RequestContext context;
    private final FetchApi.Request request;
    private final WatchedPartitions partitions;
    private final int generation;
    /** 0 for a full request. */
    private final int sessionId;

    private final Map<PartitionId, PartitionRead> latestReads = new LinkedHashMap<>();
    private final CompletableFuture<FetchApi.Response> response = new CompletableFuture<>();
    private final long waitUntilNanos;
    private final long deadlineNanos;
    private final int maxResponseBytes;
    /** Set if the principal stayed over its quota for half of the timeout. The response is then empty. */
    private boolean isThrottled;

    /** When the partitions that are waiting for the object store fail; empty if they return no records instead. */
    private OptionalLong downloadDeadlineNanos;

    DelayedFetch(
            PartitionRouter router,
            MonotonicClock clock,
            Quotas.Meter meter,
            RequestContext context,
            FetchApi.Request request,
            WatchedPartitions partitions,
            int generation,
            int sessionId) {
        this.router = router;
        this.clock = clock;
        this.meter = meter;
        this.maxResponseBytes = meter.limit(request.maxBytes());
        this.context = context;
        this.request = request;
        this.partitions = partitions;
        this.generation = generation;
        this.sessionId = sessionId;
        long timeoutNanos = context.timeoutNanos(request.timeoutMs());
        long now = clock.nanos();
        this.deadlineNanos = now + timeoutNanos;
        this.downloadDeadlineNanos = request.maxWaitMs() > 0
                ? OptionalLong.empty()
                : OptionalLong.of(now + Math.min(DOWNLOAD_WAIT_NANOS, timeoutNanos * 3 / 4));
        this.waitUntilNanos = now + Math.min(TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs()), timeoutNanos);
    }

    /**
     * Serves a full request, with one result per partition, in order.
     *
     * @param isPart it belongs to a {@link ForwardedFetch}, which asks for 0 bytes when other leaders may have records
     */
    static CompletableFuture<List<Result<FetchedRecords>>> full(
            PartitionRouter router,
            MonotonicClock clock,
            Quotas.Meter meter,
            RequestContext context,
            FetchApi.Request request,
            boolean isPart) {
        var partitions =
                new WatchedPartitions(request.isolation(), request.preference().allowsFollower());
        int generation = partitions.update(request.partitions(), List.of());
        CompletableFuture<List<Result<FetchedRecords>>> results = new CompletableFuture<>();
        var fetch = new DelayedFetch(router, clock, meter, context, request, partitions, generation, 0);
        if (isPart && request.minBytes() == 0) {
            fetch.downloadDeadlineNanos = OptionalLong.empty();
        }
        var _ = fetch.start().whenComplete((response, thrown) -> {
            partitions.clear();
            if (thrown != null) {
                results.completeExceptionally(thrown);
            } else if (!results.complete(response.results())) {
                response.release();
            }
        });
        return results;
    }

    CompletableFuture<FetchApi.Response> start() {
        var _ = meter.awaitPaid((deadlineNanos - clock.nanos()) / 2)
                .thenAccept(isPaid -> {
                    isThrottled = !isPaid;
                    readPending();
                })
                .exceptionally(thrown -> {
                    response.completeExceptionally(thrown);
                    return null;
                });
        return response;
    }

    private boolean isIncremental() {
        return sessionId != 0;
    }

    /** The read barriers run concurrently, since each takes a round trip to a quorum. */
    private void readPending() {
        WatchedPartitions.Pending pending = partitions.pending(generation);
        if (pending == null) {
            respond();
            return;
        }
        AtomicInteger barriers = new AtomicInteger(1);
        Runnable countDown = () -> {
            if (barriers.decrementAndGet() == 0) {
                int maxBytes = isThrottled ? 0 : maxResponseBytes;
                new ReadRound(
                                context,
                                request,
                                pending.reads(),
                                maxBytes,
                                isIncremental(),
                                bytes -> onRead(pending, bytes))
                        .run();
            }
        };
        for (PartitionRead read : pending.reads()) {
            PartitionRead previous = latestReads.put(read.request.id(), read);
            if (previous != null) {
                read.replica = previous.replica;
                read.isConfirmed = previous.isConfirmed;
                continue;
            }
            route(read);
            if (read.replica != null && needsBarrier(read.request, read.replica)) {
                barriers.incrementAndGet();
                Runnable passed = () -> {
                    read.isConfirmed = true;
                    countDown.run();
                };
                read.replica.awaitBarrier(deadlineNanos, passed, failure -> {
                    read.failure = failure;
                    countDown.run();
                });
            }
        }
        countDown.run();
    }

    private void route(PartitionRead read) {
        try {
            PartitionReplica member =
                    request.preference().allowsFollower() ? router.localMember(read.request.id()) : null;
            PartitionReplica replica = member == null ? router.localLeader(read.request.id()) : member;
            read.failure = PartitionRouter.topicMismatch(replica, read.request.topicId());
            read.replica = read.failure == null ? replica : null;
        } catch (FailureException e) {
            read.failure = e.failure();
        }
    }

    /**
     * A deposed leader may still hold its lease. Only a quorum can confirm that an offset is beyond the end, and
     * {@code OFFSET_OUT_OF_RANGE} makes the consumer give up its position. A follower never reports that error, and if
     * it is elected meanwhile, the commit of its first entry is the confirmation.
     */
    private boolean needsBarrier(FetchApi.Partition requested, PartitionReplica replica) {
        ReplicaView view = replica.view();
        return request.linearizable() || (view.leads() && requested.offset() > view.highWatermark());
    }

    private void onRead(WatchedPartitions.Pending pending, long fetchedBytes) {
        List<PartitionRead> reads = pending.reads();
        if (context.isCancelled()) {
            reads.forEach(PartitionRead::discardBatches);
            response.cancel(false);
            return;
        }
        long nowNanos = clock.nanos();
        boolean isDownloading = reads.stream().anyMatch(read -> read.download() != null);
        long untilNanos = isDownloading ? downloadDeadlineNanos.orElse(waitUntilNanos) : waitUntilNanos;
        long missingBytes = (isDownloading ? 1 : Math.clamp(request.minBytes(), 1, maxResponseBytes)) - fetchedBytes;
        if (isDownloading && missingBytes > 0 && downloadDeadlineNanos.isPresent() && nowNanos - untilNanos >= 0) {
            reads.stream().filter(read -> read.download() != null).forEach(read -> read.failure = slowStore(read));
        }
        boolean waits = missingBytes > 0
                && !isThrottled
                && nowNanos - untilNanos < 0
                && reads.stream().noneMatch(read -> read.endsLongPoll(request.isolation()));
        for (PartitionRead read : reads) {
            if (waits || (isIncremental() && read.isIdle(request.isolation()))) {
                partitions.watch(read, nowNanos);
            }
        }
        if (waits) {
            awaitCommits(pending, missingBytes, untilNanos);
        } else {
            meter.charge(fetchedBytes);
            respond();
        }
    }

    /** A waiting fetch holds no memory: it discards its batches and reads them again later. */
    private void awaitCommits(WatchedPartitions.Pending pending, long missingBytes, long untilNanos) {
        pending.reads().forEach(PartitionRead::discardBatches);
        context.memory().releaseResponses();
        CommitWaiter waiter = new CommitWaiter(Long.MAX_VALUE, untilNanos, new CommitWaiter.Listener() {
            @Override
            public void onReady() {
                readPending();
            }

            @Override
            public void onRejected(Failure failure) {
                response.completeExceptionally(failure.toException());
            }
        });
        context.onCancel(() -> {
            waiter.cancel();
            response.cancel(false);
        });
        partitions.await(generation, pending, missingBytes, waiter);
        for (PartitionRead read : pending.reads()) {
            CompletableFuture<?> download = read.download();
            if (download != null) {
                var _ = download.whenComplete((_, _) -> waiter.wake());
            }
        }
    }

    private static Failure slowStore(PartitionRead read) {
        return Failure.of(
                ErrorReason.OBJECT_STORE_UNAVAILABLE,
                "offset " + read.request.offset() + " of " + read.request.id()
                        + " has not arrived from the object store yet; retry, and see `balsa cluster health`");
    }

    private void respond() {
        var fetched = new FetchApi.Response(sessionId, new ArrayList<>(), new ArrayList<>());
        for (PartitionRead read : latestReads.values()) {
            Result<FetchedRecords> result = result(read);
            if (result != null && (!isIncremental() || partitions.report(read.request, result))) {
                fetched.partitions().add(read.request);
                fetched.results().add(result);
            }
        }
        if (!response.complete(fetched)) {
            fetched.release();
        }
    }

    /** Returns null for a partition that an incremental fetch had no room for. */
    private @Nullable Result<FetchedRecords> result(PartitionRead read) {
        if (read.failure != null) {
            router.observer().onFetchError(read.failure.reason());
            return new Result.Failed<>(read.failure);
        }
        if (read.found == null) {
            return null;
        }
        router.observer().onFetched(read.request.id().topic(), read.found.batches());
        router.observer().onFetchedFromFiles(read.request.id().topic(), read.found.fileBatches());
        return new Result.Ok<>(new FetchedRecords(read.found));
    }
}
