package dev.balsa.broker.peer;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.StoreAgent;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.FindObjectRequest;
import dev.balsa.proto.internal.v1.FindObjectResponse;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsRequest;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.proto.internal.v1.RepairObjectResponse;
import dev.balsa.proto.internal.v1.ReportSuspectsRequest;
import dev.balsa.proto.internal.v1.ReportSuspectsResponse;
import dev.balsa.proto.internal.v1.StorePeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import io.grpc.stub.StreamObserver;

/** Serves {@link StoreAgent} on the peer listener. */
public final class StorePeerService extends StorePeerServiceGrpc.StorePeerServiceImplBase {
    private final BrokerIdentity identity;
    private final StoreAgent agent;

    public StorePeerService(BrokerIdentity identity, StoreAgent agent) {
        this.identity = identity;
        this.agent = agent;
    }

    @Override
    public void findObject(FindObjectRequest request, StreamObserver<FindObjectResponse> observer) {
        respond(request.getClusterId(), observer, () -> agent.find(request.getObject()));
    }

    @Override
    public void listRemoteSegments(
            ListRemoteSegmentsRequest request, StreamObserver<ListRemoteSegmentsResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () -> agent.listSegments(new RaftGroupId(request.getGroupId()), request.getFromOffset()));
    }

    @Override
    public void repairObject(RepairObjectRequest request, StreamObserver<RepairObjectResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () -> agent.repair(request)
                        .thenApply(isRepaired -> RepairObjectResponse.newBuilder()
                                .setRepaired(isRepaired)
                                .build()));
    }

    @Override
    public void reportSuspects(ReportSuspectsRequest request, StreamObserver<ReportSuspectsResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () -> agent.addSuspects(request.getKeysList())
                        .thenApply(rejected -> ReportSuspectsResponse.newBuilder()
                                .addAllRejected(rejected)
                                .build()));
    }

    private <T> void respond(String clusterId, StreamObserver<T> observer, Futures.Start<T> operation) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(clusterId);
            return operation.start();
        }));
    }
}
