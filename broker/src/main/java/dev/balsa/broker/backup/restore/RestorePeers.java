package dev.balsa.broker.backup.restore;

import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.CompletableFuture;

/** Calls the {@link RestoreAgent} of a broker. Thread-safe; the futures fail after a timeout. */
public interface RestorePeers {
    CompletableFuture<GetRestoreProgressResponse> progress(int brokerId, long metadataVersion);

    CompletableFuture<ImportRowsResponse> importRows(int brokerId, RaftGroupId coordinator, CoordinatorRows rows);
}
