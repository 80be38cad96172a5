package dev.balsa.broker.peer;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.BackupParticipant;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.BackupPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import io.grpc.stub.StreamObserver;

/** Serves {@link BackupParticipant} on the peer listener. */
public final class BackupPeerService extends BackupPeerServiceGrpc.BackupPeerServiceImplBase {
    private final BrokerIdentity identity;
    private final BackupParticipant participant;

    public BackupPeerService(BrokerIdentity identity, BackupParticipant participant) {
        this.identity = identity;
        this.participant = participant;
    }

    @Override
    public void advanceCut(AdvanceCutRequest request, StreamObserver<AdvanceCutResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return participant.advance(request);
        }));
    }

    @Override
    public void uploadCaptures(UploadCapturesRequest request, StreamObserver<UploadCapturesResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return participant.upload(request);
        }));
    }
}
