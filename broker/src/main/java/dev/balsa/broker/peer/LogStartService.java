package dev.balsa.broker.peer;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.GarbageCollector;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.proto.internal.v1.CommittedLogStart;
import dev.balsa.proto.internal.v1.GetLogStartsRequest;
import dev.balsa.proto.internal.v1.GetLogStartsResponse;
import dev.balsa.proto.internal.v1.LogStartServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Serves the committed log start offsets of this broker's replicas, and asks other brokers for theirs. */
public final class LogStartService extends LogStartServiceGrpc.LogStartServiceImplBase
        implements GarbageCollector.LogStarts {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final BrokerIdentity identity;
    private final Replicas replicas;
    private final BrokerChannels peers;

    public LogStartService(BrokerIdentity identity, Replicas replicas, BrokerChannels peers) {
        this.identity = identity;
        this.replicas = replicas;
        this.peers = peers;
    }

    @Override
    public void getLogStarts(GetLogStartsRequest request, StreamObserver<GetLogStartsResponse> observer) {
        UnaryCalls.respond(observer, Futures.of(() -> {
            identity.checkCluster(request.getClusterId());
            return GetLogStartsResponse.newBuilder()
                    .addAllReplicas(local(request.getGroupIdsList()))
                    .build();
        }));
    }

    @Override
    public CompletableFuture<List<CommittedLogStart>> find(int brokerId, List<Long> groupIds) {
        if (brokerId == identity.brokerId()) {
            return CompletableFuture.completedFuture(local(groupIds));
        }
        GetLogStartsRequest request = GetLogStartsRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .addAllGroupIds(groupIds)
                .build();
        return peers.call(brokerId, LogStartServiceGrpc.getGetLogStartsMethod(), request, TIMEOUT_NANOS)
                .thenApply(GetLogStartsResponse::getReplicasList);
    }

    private List<CommittedLogStart> local(List<Long> groupIds) {
        return groupIds.stream()
                .flatMap(id -> Stream.ofNullable(replicas.find(new RaftGroupId(id))))
                .map(replica -> CommittedLogStart.newBuilder()
                        .setGroupId(replica.group().value())
                        .setTerm(replica.view().term())
                        .setOffset(replica.deletedOffset())
                        .build())
                .toList();
    }
}
