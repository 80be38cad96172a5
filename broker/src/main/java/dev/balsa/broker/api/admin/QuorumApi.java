package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.DescribeQuorumResponse;
import dev.balsa.proto.v1.QuorumReplica;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The state of the controller quorum. Thread-safe and non-blocking. */
public final class QuorumApi {
    private final ControllerRouter controller;
    private final Supplier<CompletableFuture<Long>> probe;
    private final RaftHost host;
    private final long tickMs;
    private final InstantSource wallClock;
    private final AccessControl accessControl;

    /**
     * @param probe makes a linearizable read on the active controller, wherever that is
     * @param tickMs the length of a Raft tick in milliseconds
     */
    public QuorumApi(
            ControllerRouter controller,
            Supplier<CompletableFuture<Long>> probe,
            RaftHost host,
            long tickMs,
            InstantSource wallClock,
            AccessControl accessControl) {
        this.controller = controller;
        this.probe = probe;
        this.host = host;
        this.tickMs = tickMs;
        this.wallClock = wallClock;
        this.accessControl = accessControl;
    }

    /**
     * Succeeds if there is an active controller that this broker reaches, and otherwise fails with {@code NO_LEADER}.
     * A change that is sent to a dead controller has an unknown outcome, whereas this call can be repeated. It reveals
     * nothing and needs no right.
     */
    public CompletableFuture<?> confirmController() {
        return probe.get().exceptionallyCompose(_ -> Futures.failed(noController()));
    }

    /** Returns the progress of the replicas of the metadata log (KIP-836). Served by the active controller. */
    public CompletableFuture<DescribeQuorumResponse> describe(RequestContext context) {
        return accessControl
                .ifAllowed(
                        context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> controller.read(context.timeoutNanos()))
                .thenCompose(_ -> {
                    RaftGroup group = host.group(RaftGroupId.METADATA);
                    return group == null
                            ? Futures.failed(noController())
                            : CompletableFuture.completedFuture(group).thenComposeAsync(this::inspect, group::execute);
                });
    }

    /** Runs on the group's event loop. */
    private CompletableFuture<DescribeQuorumResponse> inspect(RaftGroup group) {
        RaftStatus status = group.status();
        if (status.role() != Role.LEADER) {
            return Futures.failed(noController());
        }
        long nowMs = wallClock.millis();
        List<QuorumReplica> replicas = new ArrayList<>();
        replicas.add(replica(status, status.self())
                .setMatchIndex(status.lastIndex())
                .setLastContactTimeMs(nowMs)
                .setCaughtUp(true)
                .build());
        for (PeerStatus peer : group.peers()) {
            boolean hasResponded = peer.matchIndex() > 0;
            replicas.add(replica(status, peer.replica())
                    .setMatchIndex(hasResponded ? peer.matchIndex() : -1)
                    .setLastContactTimeMs(hasResponded ? nowMs - peer.ticksSinceContact() * tickMs : -1)
                    .setCaughtUp(peer.isCaughtUp())
                    .build());
        }
        replicas.sort(Comparator.comparingInt(QuorumReplica::getBrokerId));
        return CompletableFuture.completedFuture(DescribeQuorumResponse.newBuilder()
                .setLeaderId(status.self().brokerId())
                .setLeaderEpoch(status.term())
                .setCommitIndex(status.commitIndex())
                .addAllReplicas(replicas)
                .build());
    }

    private static QuorumReplica.Builder replica(RaftStatus status, ReplicaId id) {
        return QuorumReplica.newBuilder()
                .setBrokerId(id.brokerId())
                .setIncarnation(id.incarnation().toString())
                .setVoter(status.configuration().isVoter(id));
    }

    private static Failure noController() {
        return Failures.noLeader("no active controller responds, so the request was not executed");
    }
}
