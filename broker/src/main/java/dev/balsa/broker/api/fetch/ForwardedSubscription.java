package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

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
    private final Forwarding<FetchApi.Request, FetchedRecords> remote;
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
            Forwarding<FetchApi.Request, FetchedRecords> remote,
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

    /** @param offsets looks up offsets at the leader */
    void start(Function<List<FetchApi.OffsetQuery>, CompletableFuture<List<Result<FetchApi.FoundOffset>>>> offsets) {
        stream.onReady(this::onClientReady);
        Function<FetchApi.OffsetKind, CompletableFuture<Long>> lookUp = kind -> {
            var query = new FetchApi.OffsetQuery(request.partition(), kind, 0, null, request.isolation());
            return offsets.apply(List.of(query))
                    .thenCompose(found -> found.getFirst().toFuture())
                    .thenApply(FetchApi.FoundOffset::offset);
        };
        boolean hasOffset = request.offset().isPresent();
        CompletableFuture<Long> end = request.untilEnd() || request.fromLatest()
                ? lookUp.apply(FetchApi.OffsetKind.LATEST)
                : CompletableFuture.completedFuture(Long.MAX_VALUE);
        CompletableFuture<Long> first = hasOffset
                ? CompletableFuture.completedFuture(request.offset().getAsLong())
                : request.fromLatest() ? end : lookUp.apply(FetchApi.OffsetKind.EARLIEST);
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
        var read = new FetchApi.Request(partition, maxWaitMs, 1, READ_BYTES, false, request.isolation());
        orFail(api.fetch(context, read, remote).thenAcceptAsync(results -> onFetched(results.getFirst()), executor));
    }

    private void onFetched(Result<FetchedRecords> result) {
        try {
            FetchedRecords records = result.orThrow();
            if (!group.equals(router.group(request.partition()))) {
                records.release();
                throw new FailureException(
                        ErrorReason.UNKNOWN_TOPIC, "the topic has been deleted; discard its offsets");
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
