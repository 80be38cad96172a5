package dev.balsa.broker.api;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.host.CoordinatorReply;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;

/** Routes consumer group requests to their coordinator, creating the group topic on first use. Thread-safe. */
public final class GroupRouter {
    private final int brokerId;
    private final MetadataSource metadata;
    private final KnownLeaders leaders;
    private final Coordinators coordinators;
    private final GroupTopicCreation topicCreation;
    private final Executor executor;
    /** @param executor processes the results of reads, which may take too long for an event loop */
    public GroupRouter(
            int brokerId,
            MetadataSource metadata,
            KnownLeaders leaders,
            Coordinators coordinators,
            GroupTopicCreation topicCreation,
            Executor executor) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.leaders = leaders;
        this.coordinators = coordinators;
        this.topicCreation = topicCreation;
        this.executor = executor;
    }

    int brokerId() {
        return brokerId;
    }

    CompletableFuture<GroupApi.Coordinator> find(String group) throws FailureException {
        return locate(group)
                .thenCompose(location ->
                        location.leader().isKnown() ? CompletableFuture.completedFuture(location) : noCoordinator());
    }
    /** Runs the action if this broker coordinates the group. */
    <T> CompletableFuture<T> route(String group, Function<GroupCoordinator, CompletableFuture<T>> action)
            throws FailureException {
        return locate(group).thenCompose(location -> {
            LeaderAddress leader = location.leader();
            GroupCoordinator coordinator = coordinators.find(location.partition());
            if (coordinator != null && (coordinator.view().leads() || leader.leaderId() == brokerId)) {
                return action.apply(coordinator)
                        .exceptionallyCompose(thrown -> Futures.failed(leaders.withEndpoint(Futures.failure(thrown))));
            }
            if (!leader.isKnown() || leader.leaderId() == brokerId) {
                return noCoordinator();
            }
            String message =
                    "broker " + leader.leaderId() + " coordinates the group; send the request to " + leader.endpoint();
            return CompletableFuture.failedFuture(new RedirectException(
                    Failure.of(ErrorReason.NOT_COORDINATOR, message).withLeader(leader)));
        });
    }

    CompletableFuture<CoordinatorReply> submit(GroupRequest request, int sizeBytes, long deadlineNanos)
            throws FailureException {
        return route(request.group(), coordinator -> coordinator.submit(request, sizeBytes, 0, deadlineNanos));
    }

    /** Submits a request after a brief wait for the markers that it depends on. */
    CompletableFuture<CoordinatorReply> submit(
            GroupRequest request, Predicate<PendingOffsets> isStable, int sizeBytes, long deadlineNanos)
            throws FailureException {
        return route(
                request.group(),
                coordinator -> coordinator
                        .awaitMarkers(isStable, deadlineNanos)
                        .thenCompose(_ -> coordinator.submit(request, sizeBytes, 0, deadlineNanos)));
    }

    /** Processes the result of a linearizable read, off the event loop. */
    interface Reader<T> {
        CompletableFuture<T> read(GroupCoordinator coordinator, GroupCoordinator.ReadResult snapshot)
                throws FailureException;
    }

    <T> CompletableFuture<T> read(String group, long deadlineNanos, Reader<T> reader) throws FailureException {
        return read(group, _ -> true, deadlineNanos, reader);
    }

    /** Reads after a brief wait for the markers that the result depends on. */
    <T> CompletableFuture<T> read(
            String group, Predicate<PendingOffsets> isStable, long deadlineNanos, Reader<T> reader)
            throws FailureException {
        return route(
                group,
                coordinator -> coordinator
                        .awaitMarkers(isStable, deadlineNanos)
                        .thenCompose(_ -> coordinator.read(group, deadlineNanos))
                        .thenComposeAsync(
                                snapshot -> {
                                    try {
                                        return reader.read(coordinator, snapshot);
                                    } catch (FailureException e) {
                                        return CompletableFuture.failedFuture(e);
                                    }
                                },
                                executor));
    }
    /** Reads all groups of one partition of the group topic. */
    <T> CompletableFuture<T> readAll(int partition, long deadlineNanos, Function<GroupsState, T> reader) {
        GroupCoordinator coordinator = coordinators.find(partition);
        return coordinator == null
                ? noCoordinator()
                : coordinator
                        .read("", deadlineNanos)
                        .thenApplyAsync(snapshot -> reader.apply(snapshot.state()), executor);
    }
    /** The number of partitions of the group topic, or 0 if this broker does not know the topic yet. */
    int partitions() {
        TopicImage topic = metadata.image().topic(GroupTopic.NAME);
        return topic == null ? 0 : topic.partitions().size();
    }

    LeaderAddress leader(int partition) {
        LeaderAddress known =
                leaders.find(new PartitionId(GroupTopic.NAME, partition)) instanceof LeaderLookup.Route.Known route
                        ? route.leader()
                        : LeaderAddress.UNKNOWN;
        GroupCoordinator coordinator = coordinators.find(partition);
        if (coordinator == null) {
            return known;
        }
        // The local replica learns of a new term before the leadership table does.
        var view = coordinator.view();
        return view.term() > known.leaderEpoch()
                ? new LeaderAddress(view.leaderId(), leaders.endpoint(view.leaderId()), view.term())
                : known;
    }

    private CompletableFuture<GroupApi.Coordinator> locate(String group) throws FailureException {
        GroupName.check(group);
        CompletableFuture<Boolean> topic =
                partitions() == 0 ? topicCreation.ensure() : CompletableFuture.completedFuture(true);
        return topic.thenCompose(_ -> {
            if (partitions() == 0) {
                return noCoordinator();
            }
            int partition = GroupTopic.partitionOf(group, partitions());
            return CompletableFuture.completedFuture(new GroupApi.Coordinator(partition, leader(partition)));
        });
    }

    static Group existing(GroupsState state, String name) throws FailureException {
        Group group = state.group(name);
        if (group == null) {
            throw Failure.of(
                            ErrorReason.UNKNOWN_GROUP,
                            "there is no group " + TopicName.quoted(name) + "; list the existing groups")
                    .toException();
        }
        return group;
    }

    private static <T> CompletableFuture<T> noCoordinator() {
        return Futures.failed(Failures.noLeader("the group has no coordinator at the moment"));
    }
}
