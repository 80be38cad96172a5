package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One fetch whose partitions have leaders other than this broker. It first reads from every leader without waiting.
 * If that yields too few bytes, it long polls at all of them; the first response cancels the other polls, and those
 * leaders are read once more. So an idle leader never delays a busy one, and a waiting fetch holds no records. Each
 * round starts the next.
 */
final class ForwardedFetch {
    /** A leader's response arrives before it can be charged. */
    private static final int MAX_REMOTE_BYTES = 1 << 20;
    /** Bounds the time for which a frozen leader delays the partitions of the others. */
    private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** The time that a long poll leaves for the last read. */
    private static final long LAST_READ_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The key of the partitions that this broker leads or cannot route. */
    static final int LOCAL = -1;

    /** @param indexes the positions in the request of the partitions that one broker leads */
    private record Leader(int id, List<Integer> indexes) {}

    private record Response(Leader leader, List<Result<FetchedRecords>> results) {
        long sizeBytes() {
            return results.stream().mapToLong(ForwardedFetch::sizeBytes).sum();
        }

        /** Whether a partition has records that the leader did not return, such as those that it has to download. */
        boolean isStalled(FetchApi.Request request) {
            return IntStream.range(0, results.size())
                    .anyMatch(i -> results.get(i) instanceof Result.Ok<FetchedRecords>(var records)
                            && records.isStalled(
                                    request.partitions()
                                            .get(leader.indexes().get(i))
                                            .offset(),
                                    request.isolation()));
        }

        boolean endsLongPoll(FetchApi.Request request) {
            for (int i = 0; i < results.size(); i++) {
                long offset = request.partitions().get(leader.indexes().get(i)).offset();
                if (!(results.get(i) instanceof Result.Ok<FetchedRecords>(var records))
                        || (records.endsLongPoll(offset, request.isolation())
                                && !records.isStalled(offset, request.isolation()))) {
                    return true;
                }
            }
            return false;
        }

        void release() {
            results.forEach(result -> result.match(FetchedRecords::release, _ -> {}));
        }
    }

    private final PartitionRouter router;
    private final Forwarding<FetchApi.Request, FetchedRecords> remote;
    private final MonotonicClock clock;
    private final Quotas.Meter meter;
    private final RequestContext context;
    private final FetchApi.Request request;
    private final List<Leader> leaders = new ArrayList<>();
    private final CompletableFuture<List<Result<FetchedRecords>>> results = new CompletableFuture<>();
    private final long waitUntilNanos;
    private final long deadlineNanos;
    private volatile List<CompletableFuture<Response>> inFlight = List.of();

    /** @param indexesByLeader the positions of the partitions in the request, by broker id or {@link #LOCAL} */
    ForwardedFetch(
            PartitionRouter router,
            Forwarding<FetchApi.Request, FetchedRecords> remote,
            MonotonicClock clock,
            Quotas.Meter meter,
            RequestContext context,
            FetchApi.Request request,
            Map<Integer, List<Integer>> indexesByLeader) {
        this.router = router;
        this.remote = remote;
        this.clock = clock;
        this.meter = meter;
        this.context = context;
        this.request = request;
        indexesByLeader.forEach((id, indexes) -> leaders.add(new Leader(id, indexes)));
        long timeoutNanos = context.timeoutNanos(request.timeoutMs());
        long maxWaitNanos = timeoutNanos - Math.min(LAST_READ_NANOS, timeoutNanos / 4);
        long now = clock.nanos();
        this.deadlineNanos = now + timeoutNanos;
        this.waitUntilNanos = now + Math.min(TimeUnit.MILLISECONDS.toNanos(request.maxWaitMs()), maxWaitNanos);
    }

    CompletableFuture<List<Result<FetchedRecords>>> start() {
        context.onCancel(() -> {
            results.cancel(false);
            inFlight.forEach(call -> call.cancel(false));
        });
        if (leaders.size() == 1) {
            poll(List.of(new Response(leaders.getFirst(), List.of())), minBytes(), waitMs());
        } else {
            read(null, false);
        }
        return results;
    }

    /** Reads from every leader without waiting, except from the one whose poll has just returned. */
    private void read(@Nullable Response polled, boolean isLast) {
        List<CompletableFuture<Response>> reads = leaders.stream()
                .map(leader -> polled != null && polled.leader().id() == leader.id()
                        ? CompletableFuture.completedFuture(polled)
                        : send(leader, 0, 0))
                .toList();
        track(reads);
        orFail(Futures.all(reads).thenAccept(responses -> {
            boolean isStalled = responses.stream().anyMatch(response -> response.isStalled(request));
            int waitMs = isStalled && request.maxWaitMs() == 0 ? downloadWaitMs() : waitMs();
            long missingBytes = (isStalled ? 1 : minBytes())
                    - responses.stream().mapToLong(Response::sizeBytes).sum();
            if (isLast
                    || missingBytes <= 0
                    || waitMs == 0
                    || responses.stream().anyMatch(response -> response.endsLongPoll(request))) {
                complete(responses);
            } else {
                responses.forEach(Response::release);
                context.memory().releaseResponses();
                poll(responses, missingBytes, waitMs);
            }
        }));
    }

    /** If the missing bytes arrive, at least one leader receives its equal share of them. */
    private void poll(List<Response> previous, long missingBytes, int waitMs) {
        List<Long> wantedBytes = previous.stream()
                .map(response -> response.sizeBytes() + Math.ceilDiv(missingBytes, leaders.size()))
                .toList();
        List<CompletableFuture<Response>> polls = new ArrayList<>();
        for (int i = 0; i < leaders.size(); i++) {
            polls.add(send(leaders.get(i), waitMs, Math.toIntExact(wantedBytes.get(i))));
        }
        track(polls);
        AtomicBoolean isFirst = new AtomicBoolean(true);
        for (int i = 0; i < polls.size(); i++) {
            long wanted = wantedBytes.get(i);
            orFail(polls.get(i).thenAccept(response -> {
                if (isFirst.getAndSet(false)) {
                    polls.forEach(poll -> poll.cancel(false));
                    read(response, leaders.size() == 1 || response.sizeBytes() < wanted);
                } else {
                    response.release();
                }
            }));
        }
    }

    private void track(List<CompletableFuture<Response>> calls) {
        inFlight = calls;
        if (results.isCancelled()) {
            calls.forEach(call -> call.cancel(false));
        }
    }

    private void orFail(CompletableFuture<Void> round) {
        var _ = round.exceptionally(thrown -> {
            if (!(Futures.cause(thrown) instanceof CancellationException)) {
                results.completeExceptionally(thrown);
            }
            return null;
        });
    }

    /** A leader's error becomes the result of each of its partitions. Cancelling the future cancels the call. */
    private CompletableFuture<Response> send(Leader leader, int maxWaitMs, int minBytes) {
        int shareBytes = Math.ceilDiv(request.maxBytes(), leaders.size());
        FetchApi.Request part = new FetchApi.Request(
                leader.indexes().stream().map(request.partitions()::get).toList(),
                maxWaitMs,
                minBytes,
                leader.id() == LOCAL ? shareBytes : Math.min(shareBytes, MAX_REMOTE_BYTES),
                request.linearizable(),
                request.isolation(),
                request.preference());
        CompletableFuture<Response> response = new CompletableFuture<>();
        CompletableFuture<List<Result<FetchedRecords>>> call;
        if (leader.id() == LOCAL) {
            call = DelayedFetch.full(router, clock, meter, new PartialRequest(context, response), part, true);
        } else {
            long leftNanos = deadlineNanos - clock.nanos();
            long timeoutNanos = Math.min(leftNanos, TimeUnit.MILLISECONDS.toNanos(maxWaitMs) + READ_TIMEOUT_NANOS);
            call = Futures.cancelling(response, remote.forward(leader.id(), part, timeoutNanos));
        }
        var _ = call.whenComplete((fetched, thrown) -> {
            if (fetched != null) {
                Response received = new Response(leader, fetched);
                if (response.isDone() || !response.complete(leader.id() == LOCAL ? received : charge(received))) {
                    received.release();
                }
            } else if (!response.isDone()) {
                response.complete(failed(leader, Futures.failure(thrown)));
            }
        });
        return response;
    }

    private Response charge(Response response) {
        long sizeBytes = response.sizeBytes();
        return sizeBytes == 0 || context.memory().reserveResponse(sizeBytes)
                ? response
                : failed(response.leader(), FetchApi.responseMemoryExhausted());
    }

    private Response failed(Leader leader, Failure failure) {
        return new Response(leader, Collections.nCopies(leader.indexes().size(), new Result.Failed<>(failure)));
    }

    /** Every leader may exceed its share by one batch, so partitions that no longer fit are returned empty. */
    private void complete(List<Response> responses) {
        List<Result<FetchedRecords>> merged =
                new ArrayList<>(Collections.nCopies(request.partitions().size(), null));
        for (Response response : responses) {
            for (int i = 0; i < response.results().size(); i++) {
                merged.set(
                        response.leader().indexes().get(i), response.results().get(i));
            }
        }
        long totalBytes = 0;
        for (int i = 0; i < merged.size(); i++) {
            if (merged.get(i) instanceof Result.Ok<FetchedRecords>(var records)) {
                if (totalBytes == 0
                        || records.sizeBytes() == 0
                        || totalBytes + records.sizeBytes() <= request.maxBytes()) {
                    totalBytes += records.sizeBytes();
                } else {
                    long offset = request.partitions().get(i).offset();
                    merged.set(i, new Result.Ok<>(records.discardBatches(offset)));
                }
            }
        }
        if (!results.complete(merged)) {
            responses.forEach(Response::release);
        }
    }

    private long minBytes() {
        return Math.clamp(request.minBytes(), 1, request.maxBytes());
    }

    private int downloadWaitMs() {
        return (int) TimeUnit.NANOSECONDS.toMillis(
                Math.clamp(deadlineNanos - clock.nanos() - LAST_READ_NANOS, 0, DelayedFetch.DOWNLOAD_WAIT_NANOS));
    }

    private int waitMs() {
        return (int) Math.max(0, TimeUnit.NANOSECONDS.toMillis(waitUntilNanos - clock.nanos()));
    }

    private static long sizeBytes(Result<FetchedRecords> result) {
        return result instanceof Result.Ok<FetchedRecords>(var records) ? records.sizeBytes() : 0;
    }
}
