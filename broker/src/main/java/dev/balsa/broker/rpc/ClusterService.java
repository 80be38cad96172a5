package dev.balsa.broker.rpc;

import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.DescribeReplicationResponse;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ListDataDirectoriesRequest;
import dev.balsa.proto.v1.ListDataDirectoriesResponse;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ListReplicasResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Serves health checks of the cluster and the status of this broker's replicas and data directories. */
public final class ClusterService extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final BrokerIdentity identity;
    private final HealthChecker health;
    private final ReplicaStatuses replicas;
    private final DataDirectoryStatuses directories;

    ClusterService(
            BrokerIdentity identity,
            HealthChecker health,
            ReplicaStatuses replicas,
            DataDirectoryStatuses directories) {
        this.identity = identity;
        this.health = health;
        this.replicas = replicas;
        this.directories = directories;
    }

    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> observer) {
        Answers.give(
                observer,
                health.checkCluster().thenApply(result -> HealthMessages.cluster(identity.clusterId(), result)));
    }

    @Override
    public void describeReplication(
            DescribeReplicationRequest request, StreamObserver<DescribeReplicationResponse> observer) {
        Answers.give(observer, health.checkTopic(request.getTopic()).thenApply(HealthMessages::replication));
    }

    @Override
    public void listReplicas(ListReplicasRequest request, StreamObserver<ListReplicasResponse> observer) {
        Answers.give(observer, replicas.collect(request.getTopic()));
    }

    @Override
    public void listDataDirectories(
            ListDataDirectoriesRequest request, StreamObserver<ListDataDirectoriesResponse> observer) {
        Answers.give(observer, CompletableFuture.completedFuture(directories.collect()));
    }
}
