package dev.balsa.broker.backup;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.FindObjectRequest;
import dev.balsa.proto.internal.v1.FindObjectResponse;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsRequest;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.proto.internal.v1.RepairObjectResponse;
import dev.balsa.proto.internal.v1.ReportSuspectsRequest;
import dev.balsa.proto.internal.v1.ReportSuspectsResponse;
import dev.balsa.proto.internal.v1.StorePeerServiceGrpc;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;

/**
 * Sends requests about the object store to other nodes over gRPC, and to this one directly.
 *
 * @param storeTimeout the option {@code object.store.timeout.ms}
 * @param dead tests a node id
 * @param controllerId supplies the id of the active controller, or a negative number
 */
public record StoreClient(
        BrokerIdentity identity,
        StoreAgent local,
        BrokerChannels peers,
        Duration storeTimeout,
        IntPredicate dead,
        IntSupplier controllerId)
        implements StorePeers {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Override
    public boolean isDead(int brokerId) {
        return brokerId != identity.brokerId() && dead.test(brokerId);
    }

    /** Asks another node to look for an object. */
    public CompletableFuture<FindObjectResponse> find(int nodeId, StoredObject object) {
        FindObjectRequest request = FindObjectRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .setObject(object)
                .build();
        return peers.call(nodeId, StorePeerServiceGrpc.getFindObjectMethod(), request, TIMEOUT_NANOS);
    }

    @Override
    public CompletableFuture<ListRemoteSegmentsResponse> listSegments(
            int brokerId, RaftGroupId group, long fromOffset) {
        ListRemoteSegmentsRequest request = ListRemoteSegmentsRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .setGroupId(group.value())
                .setFromOffset(fromOffset)
                .build();
        return brokerId == identity.brokerId()
                ? local.listSegments(group, fromOffset)
                : peers.call(brokerId, StorePeerServiceGrpc.getListRemoteSegmentsMethod(), request, TIMEOUT_NANOS);
    }

    @Override
    public CompletableFuture<Boolean> repair(int brokerId, RepairObjectRequest request) {
        // The broker reads the object, writes it, and reads it back.
        long timeoutNanos = 3
                * ObjectStore.timeoutFor(request.getObject().getSizeBytes(), storeTimeout)
                        .toNanos();
        return brokerId == identity.brokerId()
                ? local.repair(request)
                : peers.call(brokerId, StorePeerServiceGrpc.getRepairObjectMethod(), request, timeoutNanos)
                        .thenApply(RepairObjectResponse::getRepaired);
    }

    @Override
    public CompletableFuture<List<String>> report(List<String> suspects) {
        int brokerId = controllerId.getAsInt();
        ReportSuspectsRequest request = ReportSuspectsRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .addAllKeys(suspects)
                .build();
        if (brokerId < 0) {
            return CompletableFuture.completedFuture(suspects);
        }
        return brokerId == identity.brokerId()
                ? local.addSuspects(suspects)
                : peers.call(brokerId, StorePeerServiceGrpc.getReportSuspectsMethod(), request, TIMEOUT_NANOS)
                        .thenApply(ReportSuspectsResponse::getRejectedList);
    }
}
