package dev.balsa.broker.backup;

import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import java.util.concurrent.CompletableFuture;

/** Calls the {@link BackupParticipant} of any broker, including this one. Thread-safe and non-blocking. */
public interface BackupPeers {
    CompletableFuture<AdvanceCutResponse> advance(int brokerId, AdvanceCutRequest request);

    CompletableFuture<UploadCapturesResponse> upload(int brokerId, UploadCapturesRequest request);
}
