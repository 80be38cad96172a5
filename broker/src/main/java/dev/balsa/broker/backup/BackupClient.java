package dev.balsa.broker.backup;

import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.BackupPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sends the requests of a backup to other brokers over gRPC, and to this one directly. */
public record BackupClient(int localId, BackupParticipant local, BrokerChannels peers) implements BackupPeers {
    /** Lets the broker report which partition ran out of time. */
    private static final long RESPONSE_MARGIN_MS = 500;

    private static final long UPLOAD_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Override
    public CompletableFuture<AdvanceCutResponse> advance(int brokerId, AdvanceCutRequest request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMs() + RESPONSE_MARGIN_MS);
        return brokerId == localId
                ? local.advance(request)
                : peers.call(brokerId, BackupPeerServiceGrpc.getAdvanceCutMethod(), request, timeoutNanos);
    }

    @Override
    public CompletableFuture<UploadCapturesResponse> upload(int brokerId, UploadCapturesRequest request) {
        return brokerId == localId
                ? local.upload(request)
                : peers.call(brokerId, BackupPeerServiceGrpc.getUploadCapturesMethod(), request, UPLOAD_TIMEOUT_NANOS);
    }
}
