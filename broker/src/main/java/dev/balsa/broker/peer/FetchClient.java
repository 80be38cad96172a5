package dev.balsa.broker.peer;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.api.fetch.RemotePartitions;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.peer.protocol.CommonMessages;
import dev.balsa.broker.peer.protocol.GrpcErrors;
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
import java.util.concurrent.CompletableFuture;

/**
 * Reads from other brokers on behalf of clients. Batches travel as they are stored; the broker that the client called
 * decodes them.
 */
public record FetchClient(String clusterId, BrokerChannels channels) implements RemotePartitions {
    @Override
    public CompletableFuture<List<Result<FetchedRecords>>> fetch(
            int leaderId, FetchApi.Request request, long timeoutNanos) {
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
                .setNoForward(true)
                .setClusterId(clusterId);
        for (FetchApi.Partition partition : request.partitions()) {
            message.addPartitionsBuilder()
                    .setTarget(CommonMessages.target(partition.id()))
                    .setTopicId(Objects.toString(partition.topicId(), ""))
                    .setOffset(partition.offset())
                    .setMaxBytes(partition.maxBytes())
                    .setLeaderEpoch(partition.leaderEpoch());
        }
        CompletableFuture<FetchResponse> call =
                channels.call(leaderId, FetchServiceGrpc.getFetchMethod(), message.build(), timeoutNanos);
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
                            : GrpcErrors.toResult(partition.getError()));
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

    @Override
    public CompletableFuture<Long> logStartOffset(int leaderId, PartitionId partition, long timeoutNanos) {
        return offset(leaderId, query(partition).setEarliest(true), Isolation.READ_UNCOMMITTED, timeoutNanos);
    }

    @Override
    public CompletableFuture<Long> endOffset(
            int leaderId, PartitionId partition, Isolation isolation, long timeoutNanos) {
        return offset(leaderId, query(partition).setLatest(true), isolation, timeoutNanos);
    }

    private static ListOffsetsPartition.Builder query(PartitionId partition) {
        return ListOffsetsPartition.newBuilder().setTarget(CommonMessages.target(partition));
    }

    private CompletableFuture<Long> offset(
            int leaderId, ListOffsetsPartition.Builder query, Isolation isolation, long timeoutNanos) {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .addPartitions(query)
                .setIsolationLevel(level(isolation))
                .setNoForward(true)
                .setClusterId(clusterId)
                .build();
        return channels.call(leaderId, FetchServiceGrpc.getListOffsetsMethod(), request, timeoutNanos)
                .thenCompose(response -> {
                    ListedOffset listed = response.getOffsets(0);
                    return listed.hasOffset()
                            ? CompletableFuture.completedFuture(listed.getOffset())
                            : Futures.failed(GrpcErrors.toFailure(listed.getError()));
                });
    }
}
