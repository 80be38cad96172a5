package dev.balsa.broker.peer;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.restore.RestoreAgent;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.GetRestoreProgressRequest;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.ImportRowsRequest;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.proto.internal.v1.RestorePeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import io.grpc.stub.StreamObserver;

/** Serves the active controller's requests during a restore. */
public final class RestorePeerService extends RestorePeerServiceGrpc.RestorePeerServiceImplBase {
    private final BrokerIdentity identity;
    private final RestoreAgent agent;

    public RestorePeerService(BrokerIdentity identity, RestoreAgent agent) {
        this.identity = identity;
        this.agent = agent;
    }

    @Override
    public void getRestoreProgress(
            GetRestoreProgressRequest request, StreamObserver<GetRestoreProgressResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return agent.progress(request.getMetadataVersion());
        }));
    }

    @Override
    public void importRows(ImportRowsRequest request, StreamObserver<ImportRowsResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return agent.importRows(
                    new RaftGroupId(request.getGroupId()), request.getRows(), UnaryCalls.timeoutNanos());
        }));
    }
}
