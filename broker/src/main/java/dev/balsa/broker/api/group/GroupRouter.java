package dev.balsa.broker.api.group;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.routing.CoordinatorRouter;
import dev.balsa.broker.api.routing.InternalTopic;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.host.CoordinatorReply;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;

/** Routes consumer group requests to their coordinator. Thread-safe. */
public final class GroupRouter extends CoordinatorRouter<GroupCoordinator> {
    private final Executor executor;

    /** @param executor processes the results of reads, which may take too long for an event loop */
    public GroupRouter(
            int brokerId, InternalTopic topic, KnownLeaders leaders, Coordinators coordinators, Executor executor) {
        super("group", brokerId, topic, leaders, coordinators);
        this.executor = executor;
    }

    @Override
    protected void check(String group) throws FailureException {
        GroupName.check(group);
    }

    /** Submits a request that the caller has authorized. In all methods, {@code owner} is {@link Access#owner}. */
    public CompletableFuture<CoordinatorReply> submit(
            String owner, GroupRequest request, int sizeBytes, long deadlineNanos) {
        return route(
                request.group(),
                coordinator ->
                        coordinator.submit(request, owner, RequestContext.UNORDERED, sizeBytes, 0, deadlineNanos));
    }

    /** Submits a request of a member, with its {@link RequestContext#sequence}. */
    CompletableFuture<CoordinatorReply> submitInOrder(
            Access client, GroupRequest request, int sizeBytes, long deadlineNanos) {
        return route(
                request.group(),
                coordinator -> coordinator.submit(
                        request, client.owner(), client.context().sequence(), sizeBytes, 0, deadlineNanos));
    }

    /** Submits a request after a brief wait for the markers that it depends on. */
    CompletableFuture<CoordinatorReply> submit(
            String owner, GroupRequest request, Predicate<PendingOffsets> isStable, int sizeBytes, long deadlineNanos) {
        return route(
                request.group(),
                coordinator -> coordinator
                        .awaitMarkers(isStable, deadlineNanos)
                        .thenCompose(_ -> coordinator.submit(
                                request, owner, RequestContext.UNORDERED, sizeBytes, 0, deadlineNanos)));
    }

    /** Processes the result of a linearizable read, off the event loop. */
    interface Reader<T> {
        CompletableFuture<T> read(GroupCoordinator coordinator, GroupCoordinator.ReadResult snapshot)
                throws FailureException;
    }

    <T> CompletableFuture<T> read(String owner, String group, long deadlineNanos, Reader<T> reader) {
        return read(owner, group, _ -> true, deadlineNanos, reader);
    }

    /** Reads after a brief wait for the markers that the result depends on. */
    <T> CompletableFuture<T> read(
            String owner, String group, Predicate<PendingOffsets> isStable, long deadlineNanos, Reader<T> reader) {
        return route(
                group,
                coordinator -> coordinator
                        .awaitMarkers(isStable, deadlineNanos)
                        .thenCompose(_ -> coordinator.read(group, owner, deadlineNanos))
                        .thenComposeAsync(
                                snapshot -> Futures.attempt(() -> reader.read(coordinator, snapshot)), executor));
    }

    /** Reads all groups of one partition of the group topic. */
    <T> CompletableFuture<T> readAll(String owner, int partition, long deadlineNanos, Function<GroupsState, T> reader) {
        return onReplica(partition, coordinator -> coordinator.read("", owner, deadlineNanos))
                .thenApplyAsync(snapshot -> reader.apply(snapshot.state()), executor);
    }

    /** The most groups that one listing can collect: a page of each local partition and of each other broker. */
    long listedGroups(int pageSize, boolean isLocal) {
        long groups = 0;
        Set<Integer> others = new HashSet<>();
        for (int partition = 0; partition < partitions(); partition++) {
            int leaderId = leader(partition).leaderId();
            if (leaderId == brokerId()) {
                groups += Math.min(
                        pageSize,
                        countLocal(
                                partition,
                                local -> local.state().groups().sizes().count()));
            } else if (!isLocal && others.add(leaderId)) {
                groups += pageSize;
            }
        }
        return groups;
    }

    /** Returns a consumer group. */
    static Group consumerGroup(GroupsState state, String name, TopicCatalog catalog) throws FailureException {
        if (GroupType.isShare(state, name, catalog)) {
            throw GroupErrors.notConsumerGroup(ErrorReason.UNKNOWN_GROUP, name);
        }
        return existing(state, name);
    }

    static Group existing(GroupsState state, String name) throws FailureException {
        Group group = state.group(name);
        if (group == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_GROUP,
                    "there is no group " + TopicName.quoted(name) + "; list the existing groups");
        }
        return group;
    }

    /** Runs the work that is too long for an event loop. */
    Executor executor() {
        return executor;
    }
}
