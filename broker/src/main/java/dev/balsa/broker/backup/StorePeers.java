package dev.balsa.broker.backup;

import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Calls the {@link StoreAgent} of any broker, including this one. Thread-safe; the futures fail after a timeout. */
public interface StorePeers {
    /** Whether a call would only wait for its timeout. */
    boolean isDead(int brokerId);

    CompletableFuture<ListRemoteSegmentsResponse> listSegments(int brokerId, RaftGroupId group, long fromOffset);

    /** Returns whether the broker has uploaded the object. */
    CompletableFuture<Boolean> repair(int brokerId, RepairObjectRequest request);

    /** Calls the active controller, and returns the keys that it has no room for yet. */
    CompletableFuture<List<String>> report(List<String> suspects);
}
