package dev.balsa.broker.api.group;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.TimeLookups;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.internal.v1.GetPositionsRequest;
import dev.balsa.proto.internal.v1.GetPositionsResponse;
import dev.balsa.proto.internal.v1.PositionQuery;
import dev.balsa.proto.internal.v1.PositionResult;
import dev.balsa.proto.internal.v1.PositionServiceGrpc;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Linearizable offset lookups at partition leaders, for consumer lag and offset resets. Thread-safe. */
public final class PartitionPositions {
    /**
     * @param ageFromOffset also find the age of the batch at this offset; ignored if {@code timestampMs} is present
     * @param timestampMs also find the first offset at or after this time, in epoch milliseconds
     */
    public record Query(PartitionId partition, OptionalLong ageFromOffset, OptionalLong timestampMs) {}
    /**
     * @param ageMs by the leader's wall clock; 0 if not requested or there is no such batch
     * @param timestampOffset the high watermark if all records are older; 0 if not requested
     */
    public record Position(long logStartOffset, long highWatermark, long ageMs, long timestampOffset) {}

    private final PartitionRouter router;
    private final PeerCalls peers;
    private final InstantSource wallClock;
    private final MonotonicClock clock;
    /** All offset resets share one permit. */
    private final TimeLookups timeLookups = new TimeLookups();

    public PartitionPositions(PartitionRouter router, PeerCalls peers, InstantSource wallClock, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.wallClock = wallClock;
        this.clock = clock;
    }

    /** Serves the queries of other brokers. Partitions that this broker does not lead fail with {@code NOT_LEADER}. */
    public void serve(PeerHandlers handlers) {
        handlers.add(PositionServiceGrpc.getGetPositionsMethod(), (call, request) -> {
            List<Query> queries = request.getQueriesList().stream()
                    .map(PartitionPositions::decode)
                    .toList();
            return fanOut(queries, null, call.timeoutNanos()).thenApply(PartitionPositions::encode);
        });
    }

    /** Returns one result per query, in order, asking other brokers where necessary. */
    public CompletableFuture<List<Result<Position>>> find(List<Query> queries, long deadlineNanos) {
        // Peers get a shorter timeout, so that a slow one fails only its own partitions.
        Forwarding<List<Query>, Position> forwarding =
                (leaderId, part, nanos) -> findAt(leaderId, part, nanos - nanos / 10);
        return fanOut(queries, forwarding, Math.max(TimeUnit.MILLISECONDS.toNanos(1), deadlineNanos - clock.nanos()));
    }

    /** Returns the log start and high watermark of each partition whose leader responds in time. */
    public CompletableFuture<Map<PartitionId, Position>> findBounds(List<PartitionId> partitions, long deadlineNanos) {
        List<Query> queries = partitions.stream()
                .map(partition -> new Query(partition, OptionalLong.empty(), OptionalLong.empty()))
                .toList();
        return find(queries, deadlineNanos).thenApply(results -> {
            Map<PartitionId, Position> found = new HashMap<>();
            for (int i = 0; i < results.size(); i++) {
                if (results.get(i) instanceof Result.Ok<Position>(var position)) {
                    found.put(partitions.get(i), position);
                }
            }
            return found;
        });
    }

    private CompletableFuture<List<Result<Position>>> findAt(int brokerId, List<Query> queries, long timeoutNanos) {
        GetPositionsRequest.Builder request = GetPositionsRequest.newBuilder();
        for (Query query : queries) {
            PositionQuery.Builder message =
                    request.addQueriesBuilder().setTarget(CommonMessages.target(query.partition()));
            query.ageFromOffset().ifPresent(message::setAgeFromOffset);
            query.timestampMs().ifPresent(message::setTimestampMs);
        }
        return peers.call(brokerId, PositionServiceGrpc.getGetPositionsMethod(), request.build(), timeoutNanos)
                .thenApply(response -> response.getPositionsList().stream()
                        .map(PartitionPositions::decode)
                        .toList());
    }

    private static Query decode(PositionQuery query) {
        return new Query(
                CommonMessages.partition(query.getTarget()),
                CommonMessages.optional(query.hasAgeFromOffset(), query.getAgeFromOffset()),
                CommonMessages.optional(query.hasTimestampMs(), query.getTimestampMs()));
    }

    private static GetPositionsResponse encode(List<Result<Position>> results) {
        GetPositionsResponse.Builder response = GetPositionsResponse.newBuilder();
        for (Result<Position> result : results) {
            PositionResult.Builder message = response.addPositionsBuilder();
            result.match(
                    position -> message.setLogStartOffset(position.logStartOffset())
                            .setHighWatermark(position.highWatermark())
                            .setAgeMs(position.ageMs())
                            .setTimestampOffset(position.timestampOffset()),
                    CommonMessages.into(message::setError));
        }
        return response.build();
    }

    private static Result<Position> decode(PositionResult message) {
        return message.hasError()
                ? CommonMessages.toResult(message.getError())
                : new Result.Ok<>(new Position(
                        message.getLogStartOffset(),
                        message.getHighWatermark(),
                        message.getAgeMs(),
                        message.getTimestampOffset()));
    }

    private CompletableFuture<List<Result<Position>>> fanOut(
            List<Query> queries, @Nullable Forwarding<List<Query>, Position> forwarding, long timeoutNanos) {
        long deadlineNanos = clock.nanos() + timeoutNanos;
        return router.fanOut(
                queries,
                query -> router.route(query.partition()),
                forwarding,
                timeoutNanos,
                (query, replica, onValue, onFailure) -> replica.awaitBarrier(
                        deadlineNanos,
                        () -> replica.completeBounds(
                                bounds -> lookUp(query, replica, bounds, deadlineNanos, onValue, onFailure), onFailure),
                        onFailure));
    }

    private void lookUp(
            Query query,
            PartitionReplica replica,
            OffsetBounds bounds,
            long deadlineNanos,
            Consumer<Position> onValue,
            Consumer<Failure> onFailure) {
        long start = bounds.logStartOffset();
        long end = bounds.highWatermark();
        long ageOffset = Math.max(query.ageFromOffset().orElse(end), start);
        if (query.timestampMs().isPresent()) {
            timeLookups.submit(
                    this,
                    new TimeLookups.Lookup(
                            replica,
                            query.timestampMs(),
                            Isolation.READ_UNCOMMITTED,
                            () -> clock.nanos() - deadlineNanos >= 0,
                            match -> onValue.accept(new Position(
                                    start,
                                    end,
                                    0,
                                    match.map(TimestampMatch::offset).orElse(end))),
                            onFailure));
        } else if (ageOffset >= end) {
            onValue.accept(new Position(start, end, 0, 0));
        } else {
            LongConsumer onAge = ageMs -> onValue.accept(new Position(start, end, ageMs, 0));
            // Monitoring must not depend on the object store.
            replica.remoteAppendTimeMs(
                    ageOffset,
                    estimate -> estimate.ifPresentOrElse(
                            timeMs -> onAge.accept(Math.max(0, wallClock.millis() - timeMs)),
                            () -> readAge(replica, ageOffset, onAge, onFailure)));
        }
    }

    private void readAge(PartitionReplica replica, long offset, LongConsumer onValue, Consumer<Failure> onFailure) {
        // A limit of one byte reads exactly one batch.
        replica.read(new ReadRequest(offset, 1, true, 0, Isolation.READ_UNCOMMITTED, outcome -> {
            switch (outcome) {
                // The read has passed only offsets without records.
                case ReadOutcome.Found found
                when found.batches().isEmpty() && found.nextOffset() > offset ->
                    readAge(replica, found.nextOffset(), onValue, onFailure);
                case ReadOutcome.Found found -> onValue.accept(ageMs(found.batches()));
                case ReadOutcome.Failed(Failure failure) -> onFailure.accept(failure);
            }
        }));
    }

    private long ageMs(List<ByteBuffer> batches) {
        if (batches.isEmpty()) {
            return 0;
        }
        try {
            RecordBatch batch = RecordBatch.of(batches.getFirst());
            long timestampMs = batch.hasLogAppendTime() ? batch.maxTimestampMs() : batch.baseTimestampMs();
            return timestampMs < 0 ? 0 : Math.max(0, wallClock.millis() - timestampMs);
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch", e);
        }
    }
}
