package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Passes requests to the local controller, or redirects them to the active one. Thread-safe and non-blocking. */
public final class ControllerRouter {
    private final int brokerId;
    private final MetadataGroup controller;
    private final KnownLeaders leaders;
    private final AccessControl accessControl;
    private final MonotonicClock clock;

    public ControllerRouter(
            int brokerId,
            MetadataGroup controller,
            KnownLeaders leaders,
            AccessControl accessControl,
            MonotonicClock clock) {
        this.accessControl = accessControl;
        this.brokerId = brokerId;
        this.controller = controller;
        this.leaders = leaders;
        this.clock = clock;
    }

    public CompletableFuture<CommandResult> submit(
            RequestContext client, ControllerCommand command, long timeoutNanos) {
        var owned = new ControllerCommand.Owned(
                accessControl.metadataOwner(client), AccessControl.onBehalfOf(client.principal(), command));
        return route(() -> controller.submit(owned, clock.nanos() + timeoutNanos))
                .thenApply(CommandReply::result);
    }

    /** Reads the metadata linearizably, within the client's fair share of the controller's queue. */
    public CompletableFuture<MetadataImage> read(RequestContext client) {
        return route(() -> controller.read(accessControl.metadataOwner(client), clock.nanos() + client.timeoutNanos()));
    }

    /** Reads the metadata linearizably, for a request that needs a right on the cluster. */
    public CompletableFuture<MetadataImage> read(long timeoutNanos) {
        return route(() -> controller.read(clock.nanos() + timeoutNanos));
    }

    /** Returns the ids of the committed voters of the metadata log, as this broker knows them. */
    public List<Integer> voters() {
        return controller.status().configuration().voters().stream()
                .map(ReplicaId::brokerId)
                .sorted()
                .toList();
    }

    private <T> CompletableFuture<T> route(Supplier<CompletableFuture<T>> local) {
        LeaderAndEpoch leader = leaders.leader(RaftGroupId.METADATA);
        // If no other leader is known, the local replica serves the request or reports why it cannot.
        if (controller.status().role() == Role.LEADER || !leader.isKnown() || leader.leaderId() == brokerId) {
            return local.get();
        }
        String message = "broker " + leader.leaderId() + " is the active controller; send the request there";
        return CompletableFuture.failedFuture(new RedirectException(
                Failure.of(ErrorReason.NOT_LEADER, message).withLeader(leader)));
    }
}
