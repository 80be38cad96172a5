package dev.balsa.broker.api.search;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.SearchRange;
import dev.balsa.proto.v1.SearchRecordsRequest;
import dev.balsa.proto.v1.SearchRecordsResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Scans ranges of local leaders in turn, one fetch at a time, until its time is up or it has enough matches. Reading
 * through {@link FetchApi} subjects it to ACLs, quotas, memory budgets and isolation. Each task starts the next, so
 * only one thread is active at a time.
 */
final class SearchStep {
    private static final long DURATION_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private interface Handler<T> {
        void handle(T result) throws FailureException;
    }

    private final FetchApi fetch;
    private final RequestContext context;
    private final SearchRecordsRequest request;
    private final Executor executor;
    private final MonotonicClock clock;
    private final long endNanos;
    private final UUID topicId;
    private final Isolation isolation;
    private final RecordMatcher matcher;
    private final Decompressor decompressor = new Decompressor();
    private final Deque<SearchRange.Builder> ranges = new ArrayDeque<>();
    private final SearchRecordsResponse.Builder response = SearchRecordsResponse.newBuilder();
    private final CompletableFuture<SearchRecordsResponse> done = new CompletableFuture<>();
    private byte[] window = {};
    private boolean hasFetched;

    SearchStep(
            FetchApi fetch,
            RequestContext context,
            SearchRecordsRequest request,
            Executor executor,
            MonotonicClock clock) {
        this.fetch = fetch;
        this.context = context;
        this.request = request;
        this.executor = executor;
        this.clock = clock;
        this.endNanos = clock.nanos() + Math.min(DURATION_NANOS, context.remainingNanos() / 2);
        this.topicId = UUID.fromString(request.getTopicId());
        this.isolation = request.getIsolationLevel() == IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                ? Isolation.READ_COMMITTED
                : Isolation.READ_UNCOMMITTED;
        this.matcher = new RecordMatcher(request.getFilter());
    }

    /** Returns the error to report in a range, or throws the failure if another step would not help. */
    static PartitionError retriable(Failure failure) throws FailureException {
        // The broker that the client called knows the partition, so its leader only lags behind in the metadata.
        boolean isLagging =
                failure.reason() == ErrorReason.UNKNOWN_TOPIC || failure.reason() == ErrorReason.UNKNOWN_PARTITION;
        if (!failure.reason().isRetriable() && !isLagging) {
            throw failure.toException();
        }
        return CommonMessages.toPartitionError(failure);
    }

    CompletableFuture<SearchRecordsResponse> start() {
        List<SearchRange.Builder> unbounded = new ArrayList<>();
        for (SearchRange range : request.getRangesList()) {
            if (range.hasEndOffset()) {
                enqueue(range.toBuilder());
            } else {
                unbounded.add(range.toBuilder());
            }
        }
        if (unbounded.isEmpty()) {
            fetchNext();
        } else {
            narrow(unbounded);
        }
        return done;
    }

    /** Limits ranges to the records that exist and are recent enough. A quorum confirms their ends. */
    private void narrow(List<SearchRange.Builder> wide) {
        long fromTimeMs = Math.max(0, request.getFilter().getFromTimeMs());
        List<FetchApi.OffsetQuery> queries = new ArrayList<>();
        for (SearchRange.Builder range : wide) {
            var start = fromTimeMs > 0 ? FetchApi.OffsetKind.TIMESTAMP : FetchApi.OffsetKind.EARLIEST;
            queries.add(new FetchApi.OffsetQuery(partition(range), start, fromTimeMs, topicId, isolation));
            queries.add(new FetchApi.OffsetQuery(partition(range), FetchApi.OffsetKind.LATEST, 0, topicId, isolation));
        }
        then(fetch.listOffsets(context, queries, null), offsets -> {
            for (int i = 0; i < wide.size(); i++) {
                SearchRange.Builder range = wide.get(i);
                try {
                    long startOffset = offsets.get(2 * i).orThrow().offset();
                    long endOffset = offsets.get(2 * i + 1).orThrow().offset();
                    range.setStartOffset(Math.max(range.getStartOffset(), startOffset < 0 ? endOffset : startOffset));
                    enqueue(range.setEndOffset(
                            range.hasEndOffset() ? Math.min(range.getEndOffset(), endOffset) : endOffset));
                } catch (FailureException e) {
                    response.addRemaining(range.setError(retriable(e.failure())));
                }
            }
            fetchNext();
        });
    }

    private void fetchNext() {
        if (ranges.isEmpty() || (hasFetched && isOver())) {
            ranges.forEach(response::addRemaining);
            done.complete(response.build());
            return;
        }
        hasFetched = true;
        SearchRange.Builder range = ranges.removeFirst();
        var partition = new FetchApi.Partition(partition(range), range.getStartOffset(), 0, 0, topicId);
        var read = new FetchApi.Request(
                List.of(partition),
                /* maxWaitMs= */ 0,
                /* minBytes= */ 1,
                /* maxBytes= */ 0,
                /* linearizable= */ false,
                isolation);
        then(fetch.fetch(context, read, null), results -> onFetched(range, results.getFirst()));
    }

    private void onFetched(SearchRange.Builder range, Result<FetchedRecords> result) throws FailureException {
        long startOffset = range.getStartOffset();
        if (result instanceof Result.Ok<FetchedRecords>(FetchedRecords records)) {
            try {
                scan(records, range);
            } finally {
                records.release();
                context.memory().releaseResponses();
            }
        } else if (result instanceof Result.Failed<FetchedRecords>(Failure failure)
                && failure.reason() != ErrorReason.OFFSET_OUT_OF_RANGE) {
            response.addRemaining(range.setError(retriable(failure)));
            fetchNext();
            return;
        }
        if (range.getStartOffset() == startOffset) {
            // Retention has overtaken the range, or it reaches beyond the end of the log.
            narrow(List.of(range));
            return;
        }
        response.setScannedOffsets(response.getScannedOffsets() + range.getStartOffset() - startOffset);
        enqueue(range);
        fetchNext();
    }

    private void scan(FetchedRecords records, SearchRange.Builder range) throws FailureException {
        try {
            for (ByteBuffer bytes : records.batches()) {
                RecordBatch batch = RecordBatch.of(bytes);
                response.setScannedBytes(response.getScannedBytes() + batch.sizeBytes());
                advance(range, matcher.mayMatch(batch) ? scanBatch(batch, range) : batch.nextOffset());
                if (isOver() || range.getStartOffset() == range.getEndOffset()) {
                    return;
                }
            }
            advance(range, records.nextOffset());
        } catch (InvalidBatchException e) {
            throw new FailureException(
                    ErrorReason.INVALID_RECORD,
                    "the batch at offset " + range.getStartOffset() + " of " + partition(range) + " cannot be decoded: "
                            + e.getMessage() + "; search from a later offset");
        }
    }

    /** Returns the offset at which to continue. */
    private long scanBatch(RecordBatch batch, SearchRange.Builder range) throws InvalidBatchException {
        if (batch.isCompressed() && window.length == 0) {
            window = new byte[Decompressor.WINDOW_BYTES];
        }
        try (RecordReader reader = decompressor.stream(batch, window)) {
            while (reader.hasNext()) {
                BatchRecord record = reader.nextFrom(range.getStartOffset());
                if (record != null && record.offset() < range.getEndOffset() && matcher.matches(record)) {
                    response.addMatches(MatchExcerpts.of(range.getPartition(), record, batch));
                    if (response.getMatchesCount() == request.getMaxMatches()) {
                        return record.offset() + 1;
                    }
                }
            }
        }
        return batch.nextOffset();
    }

    private static void advance(SearchRange.Builder range, long offset) {
        range.setStartOffset(Math.clamp(offset, range.getStartOffset(), range.getEndOffset()));
    }

    private void enqueue(SearchRange.Builder range) {
        if (range.getStartOffset() < range.getEndOffset()) {
            ranges.addLast(range);
        }
    }

    private boolean isOver() {
        return response.getMatchesCount() == request.getMaxMatches()
                || clock.nanos() - endNanos >= 0
                || context.isCancelled();
    }

    private PartitionId partition(SearchRange.Builder range) {
        return new PartitionId(request.getTopic(), range.getPartition());
    }

    private <T> void then(CompletableFuture<T> future, Handler<T> handler) {
        var _ = future.thenAcceptAsync(
                        result -> {
                            try {
                                handler.handle(result);
                            } catch (FailureException e) {
                                throw new CompletionException(e);
                            }
                        },
                        executor)
                .exceptionally(thrown -> {
                    done.completeExceptionally(thrown);
                    return null;
                });
    }
}
