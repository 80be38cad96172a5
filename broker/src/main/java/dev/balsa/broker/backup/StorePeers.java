package dev.balsa.broker.backup;

import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.CommittedLogStart;
import dev.balsa.proto.internal.v1.FindObjectRequest;
import dev.balsa.proto.internal.v1.FindObjectResponse;
import dev.balsa.proto.internal.v1.GetLogStartsRequest;
import dev.balsa.proto.internal.v1.GetLogStartsResponse;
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
 * Calls the {@link StoreAgent} of any broker, including this one. Thread-safe; the futures fail after a timeout.
 *
 * @param storeTimeout the option {@code object.store.timeout.ms}
 * @param dead tests whether a call to a node would only wait for its timeout
 * @param controllerId supplies the id of the active controller, or a negative number
 */
public record StorePeers(PeerCalls peers, Duration storeTimeout, IntPredicate dead, IntSupplier controllerId) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LOG_STARTS_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Serves the calls with this broker's agent. */
    public static void serve(PeerHandlers handlers, StoreAgent agent) {
        handlers.add(StorePeerServiceGrpc.getFindObjectMethod(), (_, request) -> agent.find(request.getObject()));
        handlers.add(
                StorePeerServiceGrpc.getListRemoteSegmentsMethod(),
                (_, request) -> agent.listSegments(new RaftGroupId(request.getGroupId()), request.getFromOffset()));
        handlers.add(
                StorePeerServiceGrpc.getRepairObjectMethod(),
                (_, request) -> agent.repair(request)
                        .thenApply(isRepaired -> RepairObjectResponse.newBuilder()
                                .setRepaired(isRepaired)
                                .build()));
        handlers.add(
                StorePeerServiceGrpc.getReportSuspectsMethod(),
                (_, request) -> agent.addSuspects(request.getKeysList())
                        .thenApply(rejected -> ReportSuspectsResponse.newBuilder()
                                .addAllRejected(rejected)
                                .build()));
        handlers.add(
                StorePeerServiceGrpc.getGetLogStartsMethod(),
                (_, request) -> CompletableFuture.completedFuture(agent.logStarts(request.getGroupIdsList())));
    }

    /** Whether a call would only wait for its timeout. */
    public boolean isDead(int brokerId) {
        return dead.test(brokerId);
    }

    /** Asks a node to look for an object. */
    public CompletableFuture<FindObjectResponse> find(int nodeId, StoredObject object) {
        var request = FindObjectRequest.newBuilder().setObject(object).build();
        return peers.call(nodeId, StorePeerServiceGrpc.getFindObjectMethod(), request, TIMEOUT_NANOS);
    }

    /** Implements {@link GarbageCollector.LogStarts}. */
    public CompletableFuture<List<CommittedLogStart>> logStarts(int brokerId, List<Long> groupIds) {
        var request = GetLogStartsRequest.newBuilder().addAllGroupIds(groupIds).build();
        return peers.call(brokerId, StorePeerServiceGrpc.getGetLogStartsMethod(), request, LOG_STARTS_TIMEOUT_NANOS)
                .thenApply(GetLogStartsResponse::getReplicasList);
    }

    CompletableFuture<ListRemoteSegmentsResponse> listSegments(int brokerId, RaftGroupId group, long fromOffset) {
        var request = ListRemoteSegmentsRequest.newBuilder()
                .setGroupId(group.value())
                .setFromOffset(fromOffset)
                .build();
        return peers.call(brokerId, StorePeerServiceGrpc.getListRemoteSegmentsMethod(), request, TIMEOUT_NANOS);
    }

    /** Returns whether the broker has uploaded the object. */
    CompletableFuture<Boolean> repair(int brokerId, RepairObjectRequest request) {
        // The broker reads the object, writes it, and reads it back.
        Duration timeout = ObjectStore.timeoutFor(request.getObject().getSizeBytes(), storeTimeout);
        return peers.call(brokerId, StorePeerServiceGrpc.getRepairObjectMethod(), request, 3 * timeout.toNanos())
                .thenApply(RepairObjectResponse::getRepaired);
    }

    /** Calls the active controller, and returns the keys that it has no room for yet. */
    CompletableFuture<List<String>> report(List<String> suspects) {
        int brokerId = controllerId.getAsInt();
        if (brokerId < 0) {
            return CompletableFuture.completedFuture(suspects);
        }
        var request = ReportSuspectsRequest.newBuilder().addAllKeys(suspects).build();
        return peers.call(brokerId, StorePeerServiceGrpc.getReportSuspectsMethod(), request, TIMEOUT_NANOS)
                .thenApply(ReportSuspectsResponse::getRejectedList);
    }
}
