package dev.balsa.broker.api.group;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.FindGroupTypeRequest;
import dev.balsa.proto.internal.v1.FindGroupTypeResponse;
import dev.balsa.proto.internal.v1.GroupPeerServiceGrpc;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a group's coordinator, from any broker, how the name is used. The result includes every change that was
 * acknowledged before the call. The caller authorizes the request. Thread-safe and non-blocking.
 */
public final class GroupTypes {
    private final GroupRouter router;
    private final PeerCalls peers;
    private final MonotonicClock clock;

    public GroupTypes(GroupRouter router, PeerCalls peers, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.clock = clock;
    }

    /** Fails with {@code INCONSISTENT_GROUP_PROTOCOL} if the name is that of a consumer group. */
    public CompletableFuture<Void> requireNoConsumerGroup(String group, long timeoutNanos) {
        return requireNot(
                GroupType.CONSUMER,
                group,
                timeoutNanos,
                GroupErrors.notShareGroup(group).failure());
    }

    /** Fails with {@code GROUP_NOT_EMPTY} if Kafka's share consumers are members of the group. */
    public CompletableFuture<Void> requireNoShareMembers(String group, long timeoutNanos) {
        return requireNot(
                GroupType.SHARE,
                group,
                timeoutNanos,
                Failure.of(
                        ErrorReason.GROUP_NOT_EMPTY,
                        "share group " + TopicName.quoted(group)
                                + " has Kafka consumers; close them, or wait for their sessions to expire"));
    }

    /** Serves the queries of other brokers. */
    public void serve(PeerHandlers handlers) {
        handlers.add(
                GroupPeerServiceGrpc.getFindGroupTypeMethod(),
                (call, request) -> findLocal(request.getGroup(), call.timeoutNanos())
                        .thenApply(type -> FindGroupTypeResponse.newBuilder()
                                .setIsConsumerGroup(type == GroupType.CONSUMER)
                                .setHasShareMembers(type == GroupType.SHARE)
                                .build()));
    }

    private CompletableFuture<GroupType> findAt(int brokerId, String group, long timeoutNanos) {
        var request = FindGroupTypeRequest.newBuilder().setGroup(group).build();
        return peers.call(brokerId, GroupPeerServiceGrpc.getFindGroupTypeMethod(), request, timeoutNanos)
                .thenApply(found -> found.getIsConsumerGroup()
                        ? GroupType.CONSUMER
                        : found.getHasShareMembers() ? GroupType.SHARE : GroupType.NONE);
    }

    /** Fails with {@code NOT_COORDINATOR} on any other broker than the coordinator. */
    private CompletableFuture<GroupType> findLocal(String group, long timeoutNanos) {
        return router.read(
                FairShares.ANONYMOUS,
                group,
                clock.nanos() + timeoutNanos,
                (_, snapshot) -> CompletableFuture.completedFuture(GroupType.of(snapshot.state(), group)));
    }

    private CompletableFuture<Void> requireNot(GroupType type, String group, long timeoutNanos, Failure failure) {
        if (router.partitions() == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return findLocal(group, timeoutNanos)
                .exceptionallyCompose(error -> Futures.cause(error) instanceof RedirectException redirect
                        ? findAt(redirect.brokerId(), group, timeoutNanos)
                        : CompletableFuture.failedFuture(error))
                // A redirect would mislead the caller's client, whose request is not for the coordinator.
                .exceptionallyCompose(error -> Futures.failure(error).reason().isRetriable()
                        ? Futures.failed(Failures.noLeader(
                                "the coordinator of group " + TopicName.quoted(group) + " is unavailable"))
                        : CompletableFuture.failedFuture(error))
                .thenCompose(
                        found -> found == type ? Futures.failed(failure) : CompletableFuture.completedFuture(null));
    }
}
