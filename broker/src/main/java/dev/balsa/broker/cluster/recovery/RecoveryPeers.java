package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.peer.PeerCallException;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.peer.VerifiedDirectories;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.FenceRequest;
import dev.balsa.proto.internal.v1.FenceResponse;
import dev.balsa.proto.internal.v1.ForceQuorumsRequest;
import dev.balsa.proto.internal.v1.ForceQuorumsResponse;
import dev.balsa.proto.internal.v1.InspectBrokerRequest;
import dev.balsa.proto.internal.v1.InspectBrokerResponse;
import dev.balsa.proto.internal.v1.RecoveryServiceGrpc;
import dev.balsa.proto.internal.v1.TruncateStatesRequest;
import dev.balsa.proto.internal.v1.TruncateStatesResponse;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Calls the {@link LocalRecovery} of any broker, this one included. Thread-safe; every call completes within a few
 * seconds.
 */
public record RecoveryPeers(int localId, PeerCalls peers, VerifiedDirectories verified) {
    /** Sufficient for the inspection of a broker with the maximum number of replicas. */
    public static final int MAX_RESPONSE_BYTES = 32 << 20;

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** @param startId identifies this broker's current start, which tells it from a copy of its data directory */
    public static void serve(PeerHandlers handlers, LocalRecovery recovery, long startId) {
        handlers.add(
                RecoveryServiceGrpc.getInspectBrokerMethod(),
                (_, _) -> recovery.inspect().thenApply(broker -> RecoveryMessages.encode(startId, broker)));
        handlers.add(RecoveryServiceGrpc.getFenceMethod(), (_, request) -> {
            ReplicaId recipient = Ids.replica(request.getRecipient());
            return recovery.fence(recipient, Ids.replicas(request.getDirectoriesList()))
                    .thenApply(_ -> FenceResponse.getDefaultInstance());
        });
        handlers.add(RecoveryServiceGrpc.getTruncateStatesMethod(), (_, request) -> {
            ReplicaId recipient = Ids.replica(request.getRecipient());
            List<RecoveryStep.TruncateState> steps = request.getGroupsList().stream()
                    .map(group -> RecoveryMessages.decode(recipient, group))
                    .toList();
            return recovery.truncateStates(recipient, steps)
                    .thenApply(_ -> TruncateStatesResponse.getDefaultInstance());
        });
        handlers.add(RecoveryServiceGrpc.getForceQuorumsMethod(), (_, request) -> {
            ReplicaId recipient = Ids.replica(request.getRecipient());
            List<RecoveryStep.Force> steps = request.getGroupsList().stream()
                    .map(group -> RecoveryMessages.decode(recipient, group))
                    .toList();
            return recovery.force(recipient, steps).thenApply(_ -> ForceQuorumsResponse.getDefaultInstance());
        });
    }

    /** Completes with an empty result if the broker is unreachable, and fails if it responds with an error. */
    CompletableFuture<Optional<BrokerInspection>> inspect(int brokerId) {
        return peers.call(
                        brokerId,
                        RecoveryServiceGrpc.getInspectBrokerMethod(),
                        InspectBrokerRequest.getDefaultInstance(),
                        TIMEOUT_NANOS)
                .handle((response, thrown) -> {
                    if (thrown == null) {
                        return brokerId == localId
                                ? Optional.of(RecoveryMessages.decode(response))
                                : verify(brokerId, response);
                    }
                    if (isLost(thrown)) {
                        return Optional.empty();
                    }
                    throw new CompletionException(thrown);
                });
    }

    /** The address of a lost machine may have been given to a broker of another cluster. */
    private static boolean isLost(Throwable thrown) {
        PeerCallException.Kind kind = PeerCallException.kindOf(thrown);
        return kind == PeerCallException.Kind.UNAVAILABLE
                || kind == PeerCallException.Kind.TIMED_OUT
                || (thrown instanceof PeerCallException failed
                        && failed.failure().reason() == ErrorReason.WRONG_CLUSTER);
    }

    /** A recovery neither takes fences from a broker nor sends them to it unless their lineage is the same. */
    private Optional<BrokerInspection> verify(int brokerId, InspectBrokerResponse response) {
        ReplicaId directory = Ids.replica(response.getDirectory());
        // The address of a lost machine may have been given to another broker.
        if (directory.brokerId() != brokerId || verified.isFenced(directory)) {
            return Optional.empty();
        }
        if (response.getStartId() != 0 && !verified.isAdmitted(brokerId, response.getStartId())) {
            throw new CompletionException(new FailureException(
                    ErrorReason.NO_LEADER,
                    "broker " + localId + " has not verified the lineage of broker " + brokerId
                            + "; retry, and if that does not help, see the logs of both for a copied data"
                            + " directory"));
        }
        return Optional.of(RecoveryMessages.decode(response));
    }

    CompletableFuture<?> fence(ReplicaId recipient, Collection<ReplicaId> directories) {
        FenceRequest request = FenceRequest.newBuilder()
                .setRecipient(Ids.toMessage(recipient))
                .addAllDirectories(Ids.toMessages(directories))
                .build();
        return peers.call(recipient.brokerId(), RecoveryServiceGrpc.getFenceMethod(), request, TIMEOUT_NANOS);
    }

    CompletableFuture<?> truncateStates(ReplicaId recipient, List<RecoveryStep.TruncateState> groups) {
        TruncateStatesRequest request = TruncateStatesRequest.newBuilder()
                .setRecipient(Ids.toMessage(recipient))
                .addAllGroups(groups.stream().map(RecoveryMessages::encode).toList())
                .build();
        return peers.call(recipient.brokerId(), RecoveryServiceGrpc.getTruncateStatesMethod(), request, TIMEOUT_NANOS);
    }

    CompletableFuture<?> force(ReplicaId recipient, List<RecoveryStep.Force> groups) {
        ForceQuorumsRequest request = ForceQuorumsRequest.newBuilder()
                .setRecipient(Ids.toMessage(recipient))
                .addAllGroups(groups.stream().map(RecoveryMessages::encode).toList())
                .build();
        return peers.call(recipient.brokerId(), RecoveryServiceGrpc.getForceQuorumsMethod(), request, TIMEOUT_NANOS);
    }
}
