package dev.balsa.broker.backup.restore;

import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GetRestoreProgressRequest;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.ImportRowsRequest;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.proto.internal.v1.RestorePeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Calls the {@link RestoreAgent} of any broker, including this one. Thread-safe; the futures fail after a timeout. */
public record RestorePeers(PeerCalls peers) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Serves the calls with this broker's agent. */
    public static void serve(PeerHandlers handlers, RestoreAgent agent) {
        handlers.add(
                RestorePeerServiceGrpc.getGetRestoreProgressMethod(),
                (_, request) -> agent.progress(request.getMetadataVersion()));
        handlers.add(
                RestorePeerServiceGrpc.getImportRowsMethod(),
                (call, request) -> agent.importRows(
                        new RaftGroupId(request.getGroupId()), request.getRows(), call.timeoutNanos()));
    }

    CompletableFuture<GetRestoreProgressResponse> progress(int brokerId, long metadataVersion) {
        var request = GetRestoreProgressRequest.newBuilder()
                .setMetadataVersion(metadataVersion)
                .build();
        return peers.call(brokerId, RestorePeerServiceGrpc.getGetRestoreProgressMethod(), request, TIMEOUT_NANOS);
    }

    CompletableFuture<ImportRowsResponse> importRows(int brokerId, RaftGroupId coordinator, CoordinatorRows rows) {
        var request = ImportRowsRequest.newBuilder()
                .setGroupId(coordinator.value())
                .setRows(rows)
                .build();
        return peers.call(brokerId, RestorePeerServiceGrpc.getImportRowsMethod(), request, TIMEOUT_NANOS);
    }
}
