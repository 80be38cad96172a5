package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.BrokerChannels;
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
import io.grpc.stub.StreamObserver;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Releases the replicas that other brokers rebuild, and asks other brokers to release this one's. */
public final class RebuildService extends RebuildServiceGrpc.RebuildServiceImplBase implements RebuildPeers {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final BrokerIdentity identity;
    private final ReplicaId self;
    private final RaftHost host;
    private final BrokerChannels peers;

    public RebuildService(BrokerIdentity identity, ReplicaId self, RaftHost host, BrokerChannels peers) {
        this.identity = identity;
        this.self = self;
        this.host = host;
        this.peers = peers;
    }

    @Override
    public void releaseReplica(ReleaseReplicaRequest request, StreamObserver<ReleaseReplicaResponse> observer) {
        UnaryCalls.respond(
                observer,
                Futures.of(() -> {
                            identity.checkCluster(request.getClusterId());
                            return request;
                        })
                        .thenCompose(this::releaseHere)
                        .thenApply(RebuildService::encode));
    }

    private CompletableFuture<Outcome> releaseHere(ReleaseReplicaRequest request) {
        RaftGroup group = host.group(new RaftGroupId(request.getGroupId()));
        UUID incarnation = new UUID(request.getIncarnationHigh(), request.getIncarnationLow());
        return group == null
                ? CompletableFuture.completedFuture(new Outcome.NotLeader())
                : ReplicaRelease.release(
                        group,
                        new ReplicaId(request.getBrokerId(), incarnation),
                        new EntryId(request.getCommitIndex(), request.getCommitTerm()));
    }

    @Override
    public CompletableFuture<Outcome> release(int brokerId, RaftGroupId group, EntryId lastCommitted) {
        ReleaseReplicaRequest request = ReleaseReplicaRequest.newBuilder()
                .setClusterId(identity.clusterId())
                .setGroupId(group.value())
                .setBrokerId(self.brokerId())
                .setIncarnationHigh(self.incarnation().getMostSignificantBits())
                .setIncarnationLow(self.incarnation().getLeastSignificantBits())
                .setCommitIndex(lastCommitted.index())
                .setCommitTerm(lastCommitted.term())
                .build();
        return peers.call(brokerId, RebuildServiceGrpc.getReleaseReplicaMethod(), request, TIMEOUT_NANOS)
                .thenApply(RebuildService::decode);
    }

    private static ReleaseReplicaResponse encode(Outcome outcome) {
        return ReleaseReplicaResponse.newBuilder()
                .setReleased(outcome instanceof Outcome.Released)
                .setRefusal(outcome instanceof Outcome.Refused(String reason) ? reason : "")
                .build();
    }

    private static Outcome decode(ReleaseReplicaResponse response) {
        if (response.getReleased()) {
            return new Outcome.Released();
        }
        return response.getRefusal().isEmpty() ? new Outcome.NotLeader() : new Outcome.Refused(response.getRefusal());
    }
}
