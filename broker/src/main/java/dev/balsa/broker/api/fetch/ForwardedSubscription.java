package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Streams a partition that another broker leads, as a series of fetches. Relaying the leader's stream instead would
 * buffer a flow-control window for every slow client. Only one thread is active at a time.
 */
final class ForwardedSubscription {
    private static final int READ_BYTES = 1 << 20;
    /** An empty response becomes a keep-alive, which is due every 5 s. */
    private static final int MAX_WAIT_MS = 4_500;

    private final FetchApi api;
    private final PartitionRouter router;
    private final Optional<RaftGroupId> group;
    private final RemotePartitions remote;
    private final Executor executor;
    private final RequestContext context;
    private final FetchApi.Subscribe request;
    private final ResponseStream stream;
    private final FetchApi.Subscriber subscriber;
    private final AtomicBoolean isWaitingForClient = new AtomicBoolean();
    private long offset;
    private long endOffset;

    ForwardedSubscription(
            FetchApi api,
            PartitionRouter router,
            RemotePartitions remote,
            Executor executor,
            RequestContext context,
            FetchApi.Subscribe request,
            ResponseStream stream,
            FetchApi.Subscriber subscriber) {
        this.api = api;
        this.router = router;
        this.group = router.group(request.partition());
        this.remote = remote;
        this.executor = executor;
        this.context = context;
        this.request = request;
        this.stream = stream;
        this.subscriber = subscriber;
    }

    void start(int leaderId) {
        stream.onReady(this::onClientReady);
        long timeoutNanos = context.timeoutNanos();
        boolean hasOffset = request.offset().isPresent();
        CompletableFuture<Long> end = request.untilEnd() || request.fromLatest()
                ? remote.endOffset(leaderId, request.partition(), request.isolation(), timeoutNanos)
                : CompletableFuture.completedFuture(Long.MAX_VALUE);
        CompletableFuture<Long> first = hasOffset
                ? CompletableFuture.completedFuture(request.offset().getAsLong())
                : request.fromLatest() ? end : remote.logStartOffset(leaderId, request.partition(), timeoutNanos);
        orFail(first.thenAcceptBoth(end, (firstOffset, latestOffset) -> {
            offset = firstOffset;
            endOffset = request.untilEnd() ? latestOffset : Long.MAX_VALUE;
            fetch();
        }));
    }

    private void fetch() {
        if (context.isCancelled()) {
            return;
        }
        // The client has consumed the previous response by now.
        context.memory().releaseResponses();
        List<FetchApi.Partition> partition =
                List.of(new FetchApi.Partition(request.partition(), offset, 0, 0, request.topicId()));
        int maxWaitMs = offset >= endOffset ? 0 : MAX_WAIT_MS;
        try {
            orFail(api.fetch(
                            context,
                            new FetchApi.Request(partition, maxWaitMs, 1, READ_BYTES, false, request.isolation()),
                            remote)
                    .thenAcceptAsync(results -> onFetched(results.getFirst()), executor));
        } catch (FailureException e) {
            fail(e);
        }
    }

    private void onFetched(Result<FetchedRecords> result) {
        try {
            FetchedRecords records = result.orThrow();
            if (!group.equals(router.group(request.partition()))) {
                records.release();
                throw Failure.of(ErrorReason.UNKNOWN_TOPIC, "the topic has been deleted; discard its offsets")
                        .toException();
            }
            if (offset >= endOffset || context.isCancelled()) {
                records.release();
            } else {
                boolean isEmpty = records.batches().isEmpty();
                long nextOffset = subscriber.send(records, offset);
                if (!isEmpty && nextOffset == offset) {
                    throw FetchApi.responseMemoryExhausted().toException();
                }
                offset = isEmpty ? records.nextOffset() : nextOffset;
            }
        } catch (FailureException e) {
            fail(e);
            return;
        }
        stream.setStalled(true);
        if (offset >= endOffset) {
            stream.complete();
            return;
        }
        isWaitingForClient.set(true);
        if (stream.isReady()) {
            onClientReady();
        }
    }

    private void onClientReady() {
        if (isWaitingForClient.getAndSet(false)) {
            stream.setStalled(false);
            fetch();
        }
    }

    private void orFail(CompletableFuture<Void> step) {
        var _ = step.exceptionally(thrown -> {
            fail(thrown);
            return null;
        });
    }

    private void fail(Throwable thrown) {
        if (!context.isCancelled()) {
            stream.fail(PartitionSubscription.withPartition(Futures.failure(thrown), request.partition()));
        }
    }
}
