package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.replication.reassignment.ReplicaRelease;
import dev.balsa.broker.replication.reassignment.ReplicaRelease.Outcome;
import dev.balsa.proto.internal.v1.RebuildServiceGrpc;
import dev.balsa.proto.internal.v1.ReleaseReplicaRequest;
import dev.balsa.proto.internal.v1.ReleaseReplicaResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Releases the replicas that other brokers rebuild, and asks other brokers to release this one's. */
public record RebuildPeers(ReplicaId self, PeerCalls peers) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Serves the requests of other brokers, for the Raft groups on this host. */
    public static void serve(PeerHandlers handlers, RaftHost host) {
        handlers.add(
                RebuildServiceGrpc.getReleaseReplicaMethod(),
                (_, request) -> releaseHere(host, request).thenApply(RebuildPeers::encode));
    }

    private static CompletableFuture<Outcome> releaseHere(RaftHost host, ReleaseReplicaRequest request) {
        RaftGroup group = host.group(new RaftGroupId(request.getGroupId()));
        return group == null
                ? CompletableFuture.completedFuture(new Outcome.NotLeader())
                : ReplicaRelease.release(
                        group,
                        Ids.replica(request.getReplica()),
                        new EntryId(request.getCommitIndex(), request.getCommitTerm()));
    }

    /** Runs {@link ReplicaRelease#release} for this broker's replica on another broker. Fails after a timeout. */
    CompletableFuture<Outcome> release(int brokerId, RaftGroupId group, EntryId lastCommitted) {
        ReleaseReplicaRequest request = ReleaseReplicaRequest.newBuilder()
                .setGroupId(group.value())
                .setReplica(Ids.toMessage(self))
                .setCommitIndex(lastCommitted.index())
                .setCommitTerm(lastCommitted.term())
                .build();
        return peers.call(brokerId, RebuildServiceGrpc.getReleaseReplicaMethod(), request, TIMEOUT_NANOS)
                .thenApply(RebuildPeers::decode);
    }

    private static ReleaseReplicaResponse encode(Outcome outcome) {
        ReleaseReplicaResponse.Builder response = ReleaseReplicaResponse.newBuilder();
        return switch (outcome) {
            case Outcome.Released(boolean isVerified) ->
                response.setReleased(true).setVerified(isVerified).build();
            case Outcome.Diverged(String reason) ->
                response.setDiverged(true).setRejection(reason).build();
            case Outcome.Rejected(String reason) ->
                response.setRejection(reason).build();
            case Outcome.NotLeader() -> response.build();
        };
    }

    private static Outcome decode(ReleaseReplicaResponse response) {
        if (response.getReleased()) {
            return new Outcome.Released(response.getVerified());
        }
        if (response.getDiverged()) {
            return new Outcome.Diverged(response.getRejection());
        }
        return response.getRejection().isEmpty()
                ? new Outcome.NotLeader()
                : new Outcome.Rejected(response.getRejection());
    }
}
