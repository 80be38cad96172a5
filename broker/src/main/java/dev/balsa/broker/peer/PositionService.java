package dev.balsa.broker.peer;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.GetPositionsRequest;
import dev.balsa.proto.internal.v1.GetPositionsResponse;
import dev.balsa.proto.internal.v1.Position;
import dev.balsa.proto.internal.v1.PositionQuery;
import dev.balsa.proto.internal.v1.PositionServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.OptionalLong;

/** Serves other brokers' offset lookups for the partitions that this broker leads. */
public final class PositionService extends PositionServiceGrpc.PositionServiceImplBase {
    private final PartitionPositions positions;

    public PositionService(PartitionPositions positions) {
        this.positions = positions;
    }

    @Override
    public void getPositions(GetPositionsRequest request, StreamObserver<GetPositionsResponse> observer) {
        List<PartitionPositions.Query> queries =
                request.getQueriesList().stream().map(PositionService::query).toList();
        UnaryCalls.respond(
                observer,
                positions
                        .findLocal(queries, UnaryCalls.timeoutNanos())
                        .thenApply(results -> response(request, results)));
    }

    private static PartitionPositions.Query query(PositionQuery query) {
        return new PartitionPositions.Query(
                CommonMessages.partition(query.getTarget()),
                query.hasAgeFromOffset() ? OptionalLong.of(query.getAgeFromOffset()) : OptionalLong.empty(),
                query.hasTimestampMs() ? OptionalLong.of(query.getTimestampMs()) : OptionalLong.empty());
    }

    private static GetPositionsResponse response(
            GetPositionsRequest request, List<Result<PartitionPositions.Position>> results) {
        GetPositionsResponse.Builder response = GetPositionsResponse.newBuilder();
        for (int i = 0; i < results.size(); i++) {
            Position.Builder message =
                    Position.newBuilder().setTarget(request.getQueries(i).getTarget());
            results.get(i)
                    .match(
                            position -> message.setLogStartOffset(position.logStartOffset())
                                    .setHighWatermark(position.highWatermark())
                                    .setAgeMs(position.ageMs())
                                    .setTimestampOffset(position.timestampOffset()),
                            CommonMessages.into(message::setError));
            response.addPositions(message);
        }
        return response.build();
    }
}
