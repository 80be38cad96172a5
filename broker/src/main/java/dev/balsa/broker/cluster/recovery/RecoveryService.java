package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.FenceRequest;
import dev.balsa.proto.internal.v1.FenceResponse;
import dev.balsa.proto.internal.v1.ForceQuorumsRequest;
import dev.balsa.proto.internal.v1.ForceQuorumsResponse;
import dev.balsa.proto.internal.v1.InspectBrokerRequest;
import dev.balsa.proto.internal.v1.InspectBrokerResponse;
import dev.balsa.proto.internal.v1.RecoveryServiceGrpc;
import dev.balsa.proto.internal.v1.TruncateStatesRequest;
import dev.balsa.proto.internal.v1.TruncateStatesResponse;
import dev.balsa.raft.ReplicaId;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** Serves {@link LocalRecovery} on the peer listener. */
public final class RecoveryService extends RecoveryServiceGrpc.RecoveryServiceImplBase {
    private final String clusterId;
    private final long startId;
    private final LocalRecovery recovery;

    public RecoveryService(String clusterId, long startId, LocalRecovery recovery) {
        this.clusterId = clusterId;
        this.startId = startId;
        this.recovery = recovery;
    }

    @Override
    public void inspectBroker(InspectBrokerRequest request, StreamObserver<InspectBrokerResponse> observer) {
        UnaryCalls.respond(
                observer, recovery.inspect().thenApply(broker -> RecoveryMessages.encode(clusterId, startId, broker)));
    }

    @Override
    public void fence(FenceRequest request, StreamObserver<FenceResponse> observer) {
        UnaryCalls.respond(
                observer,
                recovery.fence(
                                RecoveryMessages.decode(request.getRecipient()),
                                RecoveryMessages.decode(request.getDirectoriesList()))
                        .thenApply(_ -> FenceResponse.getDefaultInstance()));
    }

    @Override
    public void truncateStates(TruncateStatesRequest request, StreamObserver<TruncateStatesResponse> observer) {
        ReplicaId recipient = RecoveryMessages.decode(request.getRecipient());
        List<RecoveryStep.TruncateState> steps = request.getGroupsList().stream()
                .map(group -> RecoveryMessages.decode(recipient, group))
                .toList();
        UnaryCalls.respond(
                observer,
                recovery.truncateStates(recipient, steps).thenApply(_ -> TruncateStatesResponse.getDefaultInstance()));
    }

    @Override
    public void forceQuorums(ForceQuorumsRequest request, StreamObserver<ForceQuorumsResponse> observer) {
        ReplicaId recipient = RecoveryMessages.decode(request.getRecipient());
        List<RecoveryStep.Force> steps = request.getGroupsList().stream()
                .map(group -> RecoveryMessages.decode(recipient, group))
                .toList();
        UnaryCalls.respond(
                observer, recovery.force(recipient, steps).thenApply(_ -> ForceQuorumsResponse.getDefaultInstance()));
    }
}
