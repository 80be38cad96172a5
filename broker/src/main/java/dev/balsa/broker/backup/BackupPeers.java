package dev.balsa.broker.backup;

import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.BackupPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Calls the {@link BackupParticipant} of any broker, including this one. Thread-safe and non-blocking. */
public record BackupPeers(PeerCalls peers) {
    /** Lets the broker report which partition ran out of time. */
    private static final long RESPONSE_MARGIN_MS = 500;

    private static final long UPLOAD_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Serves the calls with this broker's participant. */
    public static void serve(PeerHandlers handlers, BackupParticipant participant) {
        handlers.add(BackupPeerServiceGrpc.getAdvanceCutMethod(), (_, request) -> participant.advance(request));
        handlers.add(BackupPeerServiceGrpc.getUploadCapturesMethod(), (_, request) -> participant.upload(request));
    }

    CompletableFuture<AdvanceCutResponse> advance(int brokerId, AdvanceCutRequest request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMs() + RESPONSE_MARGIN_MS);
        return peers.call(brokerId, BackupPeerServiceGrpc.getAdvanceCutMethod(), request, timeoutNanos);
    }

    CompletableFuture<UploadCapturesResponse> upload(int brokerId, UploadCapturesRequest request) {
        return peers.call(brokerId, BackupPeerServiceGrpc.getUploadCapturesMethod(), request, UPLOAD_TIMEOUT_NANOS);
    }
}
