package dev.balsa.broker.backup.restore;

import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GetRestoreProgressRequest;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.ImportRowsRequest;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.proto.internal.v1.RestorePeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sends the requests of a restore to other brokers over gRPC, and serves this broker's directly. */
public record RestoreClient(String clusterId, BrokerChannels peers, int localId, RestoreAgent local)
        implements RestorePeers {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Override
    public CompletableFuture<GetRestoreProgressResponse> progress(int brokerId, long metadataVersion) {
        return brokerId == localId
                ? local.progress(metadataVersion)
                : peers.call(
                        brokerId,
                        RestorePeerServiceGrpc.getGetRestoreProgressMethod(),
                        GetRestoreProgressRequest.newBuilder()
                                .setClusterId(clusterId)
                                .setMetadataVersion(metadataVersion)
                                .build(),
                        TIMEOUT_NANOS);
    }

    @Override
    public CompletableFuture<ImportRowsResponse> importRows(
            int brokerId, RaftGroupId coordinator, CoordinatorRows rows) {
        return brokerId == localId
                ? local.importRows(coordinator, rows, TIMEOUT_NANOS)
                : peers.call(
                        brokerId,
                        RestorePeerServiceGrpc.getImportRowsMethod(),
                        ImportRowsRequest.newBuilder()
                                .setClusterId(clusterId)
                                .setGroupId(coordinator.value())
                                .setRows(rows)
                                .build(),
                        TIMEOUT_NANOS);
    }
}
