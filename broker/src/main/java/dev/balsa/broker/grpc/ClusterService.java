package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.peer.protocol.CommonMessages;
import dev.balsa.log.StoreStats;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.DescribeReplicationResponse;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListDataDirectoriesRequest;
import dev.balsa.proto.v1.ListDataDirectoriesResponse;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ListReplicasResponse;
import dev.balsa.raft.core.RaftStatus;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Adapts {@link ClusterApi} to gRPC. */
final class ClusterService extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final BrokerIdentity identity;
    private final ClusterApi api;

    ClusterService(BrokerIdentity identity, ClusterApi api) {
        this.identity = identity;
        this.api = api;
    }

    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> api.checkHealth(call)
                        .thenApply(health -> HealthMessages.cluster(identity.clusterId(), health)));
    }

    @Override
    public void describeReplication(
            DescribeReplicationRequest request, StreamObserver<DescribeReplicationResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> api.describeReplication(call, request.getTopic()).thenApply(HealthMessages::replication));
    }

    @Override
    public void listReplicas(ListReplicasRequest request, StreamObserver<ListReplicasResponse> observer) {
        GrpcCall.serve(
                observer, call -> api.listReplicas(call, request.getTopic()).thenApply(ClusterService::replicas));
    }

    @Override
    public void listDataDirectories(
            ListDataDirectoriesRequest request, StreamObserver<ListDataDirectoriesResponse> observer) {
        GrpcCall.serve(observer, call -> CompletableFuture.completedFuture(directories(api.listDirectories(call))));
    }

    private static ListReplicasResponse replicas(List<ClusterApi.Replica> replicas) {
        ListReplicasResponse.Builder response = ListReplicasResponse.newBuilder();
        for (ClusterApi.Replica replica : replicas) {
            RaftStatus raft = replica.raft();
            response.addReplicasBuilder()
                    .setTarget(CommonMessages.target(replica.partition()))
                    .setGroupId(replica.group().value())
                    .setRole(raft.role().name())
                    .setTerm(raft.term())
                    .setLeaderId(
                            raft.leader() == null
                                    ? LeaderAddress.UNKNOWN_ID
                                    : raft.leader().brokerId())
                    .setFirstIndex(raft.baseIndex() + 1)
                    .setLastIndex(raft.lastIndex())
                    .setDurableIndex(raft.durableIndex())
                    .setCommitIndex(raft.commitIndex())
                    .setStoredIndex(replica.storedIndex())
                    .setLogStartOffset(replica.logStartOffset())
                    .setHighWatermark(replica.highWatermark());
        }
        return response.build();
    }

    private static ListDataDirectoriesResponse directories(List<ClusterApi.Directory> directories) {
        ListDataDirectoriesResponse.Builder response = ListDataDirectoriesResponse.newBuilder();
        for (ClusterApi.Directory directory : directories) {
            StoreStats stats = directory.stats();
            response.addDirectoriesBuilder()
                    .setPath(directory.path().toString())
                    .setState(directory.state())
                    .setReplicas(directory.replicas())
                    .setCorruptRanges(directory.corruptRanges())
                    .setSyncs(stats.frames())
                    .setSyncMicros(TimeUnit.NANOSECONDS.toMicros(directory.syncNanos()))
                    .setJournalBytes(stats.writtenBytes())
                    .setJournalBodyBytes(stats.bodyBytes())
                    .setJournalFill(stats.journalFill())
                    .setCheckpoints(stats.checkpoints())
                    .setScrubbedBytes(stats.scrubbedBytes())
                    .setScrubPasses(stats.scrubPasses())
                    .setTornWriteCut(directory.tornWriteTruncated());
        }
        return response.build();
    }
}
