package dev.balsa.broker.backup;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Brokers that are all down. */
record NoStorePeers() implements StorePeers {
    @Override
    public boolean isDead(int brokerId) {
        return true;
    }

    @Override
    public CompletableFuture<ListRemoteSegmentsResponse> listSegments(
            int brokerId, RaftGroupId group, long fromOffset) {
        return Futures.failed(Failures.noLeader("down"));
    }

    @Override
    public CompletableFuture<Boolean> repair(int brokerId, RepairObjectRequest request) {
        return Futures.failed(Failures.noLeader("down"));
    }

    @Override
    public CompletableFuture<List<String>> report(List<String> suspects) {
        return Futures.failed(Failures.noLeader("down"));
    }
}
