package dev.balsa.broker.grpc;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.RecordFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads from other brokers on behalf of clients. Batches travel as they are stored; the broker that the client called
 * decodes them.
 */
record FetchClient(PeerCalls peers) {
    CompletableFuture<List<Result<FetchedRecords>>> fetch(int leaderId, FetchApi.Request request, long timeoutNanos) {
        FetchRequest.Builder message = FetchRequest.newBuilder()
                .setMaxWaitMs(request.maxWaitMs())
                .setMinBytes(request.minBytes())
                .setMaxBytes(request.maxBytes())
                .setFormat(RecordFormat.RECORD_FORMAT_ENCODED)
                .setConsistency(
                        request.linearizable()
                                ? FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE
                                : FetchConsistency.FETCH_CONSISTENCY_LEADER)
                .setIsolationLevel(level(request.isolation()))
                .setNoForward(true);
        for (FetchApi.Partition partition : request.partitions()) {
            message.addPartitionsBuilder()
                    .setTarget(CommonMessages.target(partition.id()))
                    .setTopicId(Objects.toString(partition.topicId(), ""))
                    .setOffset(partition.offset())
                    .setMaxBytes(partition.maxBytes())
                    .setLeaderEpoch(partition.leaderEpoch());
        }
        CompletableFuture<FetchResponse> call =
                peers.call(leaderId, FetchServiceGrpc.getFetchMethod(), message.build(), timeoutNanos);
        CompletableFuture<List<Result<FetchedRecords>>> results =
                call.thenApply(response -> results(request, response));
        var _ = Futures.cancelling(results, call);
        return results;
    }

    private static List<Result<FetchedRecords>> results(FetchApi.Request request, FetchResponse response) {
        List<Result<FetchedRecords>> results = new ArrayList<>();
        for (FetchApi.Partition requested : request.partitions()) {
            FetchedPartition partition = response.getPartitions(results.size());
            FetchedData data = partition.getData();
            results.add(
                    partition.hasData()
                            ? new Result.Ok<>(FetchedRecords.of(
                                    data.getEncodedBatchesList().stream()
                                            .map(ByteStrings::view)
                                            .toList(),
                                    data.hasNextOffset() ? data.getNextOffset() : requested.offset(),
                                    bounds(data)))
                            : CommonMessages.toResult(partition.getError()));
        }
        return results;
    }

    /** A broker that reports no last stable offset has no transactions. */
    private static OffsetBounds bounds(FetchedData data) {
        return new OffsetBounds(
                data.getLogStartOffset(),
                data.getHighWatermark(),
                data.hasLastStableOffset() ? data.getLastStableOffset() : data.getHighWatermark(),
                data.getLeaderEpoch());
    }

    private static IsolationLevel level(Isolation isolation) {
        return isolation == Isolation.READ_COMMITTED
                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : IsolationLevel.ISOLATION_LEVEL_UNSPECIFIED;
    }

    /** @param queries all with the same isolation */
    CompletableFuture<List<Result<FetchApi.FoundOffset>>> listOffsets(
            int leaderId, List<FetchApi.OffsetQuery> queries, long timeoutNanos) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder()
                .setIsolationLevel(level(queries.getFirst().isolation()))
                .setNoForward(true);
        queries.forEach(query -> request.addPartitions(message(query)));
        return peers.call(leaderId, FetchServiceGrpc.getListOffsetsMethod(), request.build(), timeoutNanos)
                .thenApply(response -> response.getOffsetsList().stream()
                        .map(FetchClient::result)
                        .toList());
    }

    private static ListOffsetsPartition.Builder message(FetchApi.OffsetQuery query) {
        ListOffsetsPartition.Builder message = ListOffsetsPartition.newBuilder()
                .setTarget(CommonMessages.target(query.partition()))
                .setTopicId(Objects.toString(query.topicId(), ""));
        return switch (query.kind()) {
            case EARLIEST -> message.setEarliest(true);
            case LATEST -> message.setLatest(true);
            case TIMESTAMP -> message.setTimestampMs(query.timestampMs());
            case MAX_TIMESTAMP -> message.setMaxTimestamp(true);
            case EARLIEST_LOCAL -> message.setEarliestLocal(true);
            case LATEST_TIERED -> message.setLatestTiered(true);
            case EARLIEST_PENDING_UPLOAD -> message.setEarliestPendingUpload(true);
            case UNSPECIFIED -> message;
        };
    }

    private static Result<FetchApi.FoundOffset> result(ListedOffset message) {
        if (!message.hasOffset()) {
            return CommonMessages.toResult(message.getError());
        }
        Optional<TimestampMatch> match = message.hasTimestampMs()
                ? Optional.of(
                        new TimestampMatch(message.getOffset(), message.getTimestampMs(), message.getLeaderEpoch()))
                : Optional.empty();
        return new Result.Ok<>(new FetchApi.FoundOffset(
                message.getOffset(), message.hasLeaderEpoch() ? message.getLeaderEpoch() : -1, match));
    }
}
