package dev.balsa.broker.api.group;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupType;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.QueuesImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The membership of Kafka's share consumers (KIP-932). It only spreads them over partitions: record locks do not depend
 * on it. A share group exists while it has a member or a queue. Requests that name a group must reach its coordinator,
 * and fail with {@code INCONSISTENT_GROUP_PROTOCOL} for a consumer group. Thread-safe and non-blocking.
 */
public final class ShareGroupApi {
    /** Without a controller, members keep their sessions and consume the queues that exist. */
    private static final long CREATION_WAIT_MS = 2_000;

    /** Creates a queue unless it exists. Completes once the local metadata has it. */
    public interface QueueCreator {
        CompletableFuture<?> create(RequestContext context, String group, String topic);
    }

    /** @param partitions may grow within an epoch, because a topic is withheld until it has a queue */
    public record Assignment(long memberEpoch, int heartbeatIntervalMs, SortedSet<PartitionKey> partitions) {}

    private final GroupApi groups;
    private final GroupRouter router;
    private final MetadataSource metadata;
    private final QueueCreator queues;
    private final Quotas.Timer timer;
    private final MonotonicClock clock;
    private final AccessControl accessControl;

    public ShareGroupApi(
            GroupApi groups,
            GroupRouter router,
            MetadataSource metadata,
            QueueCreator queues,
            Quotas.Timer timer,
            MonotonicClock clock,
            AccessControl accessControl) {
        this.groups = groups;
        this.router = router;
        this.metadata = metadata;
        this.queues = queues;
        this.timer = timer;
        this.clock = clock;
        this.accessControl = accessControl;
    }

    /**
     * Joins the group or renews a session, and creates the missing queues of the member's topics.
     *
     * @param memberEpoch 0 to join
     * @param subscription null if unchanged
     */
    public CompletableFuture<Assignment> heartbeat(
            RequestContext context,
            String group,
            String memberId,
            long memberEpoch,
            @Nullable Subscription subscription,
            int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(group));
            MetadataImage image = metadata.image();
            checkLoaded(image);
            var heartbeat = GroupRequest.Heartbeat.share(
                    group,
                    memberId,
                    memberEpoch,
                    subscription,
                    ShareOptions.get(image, group, GroupOptions.SHARE_SESSION_TIMEOUT_MS),
                    ShareOptions.get(image, group, GroupOptions.SHARE_HEARTBEAT_INTERVAL_MS),
                    context.clientId(),
                    context.clientHost(),
                    context.principal().name());
            return groups.heartbeat(context, heartbeat, 0, sizeBytes)
                    .thenCompose(member -> afterCreation(
                            createQueues(context, group, member), memberEpoch, () -> assignment(group, member)));
        });
    }

    /** An error, such as the queue limit, is fatal for Kafka's consumer. It must not stop one that has other work. */
    static CompletableFuture<Assignment> afterCreation(
            CompletableFuture<?> creation, long requestEpoch, Supplier<Assignment> assignment) {
        return creation.handle((_, _) -> assignment.get())
                .thenCompose(
                        assigned -> requestEpoch > 0 && !assigned.partitions().isEmpty()
                                ? CompletableFuture.completedFuture(assigned)
                                : creation.thenApply(_ -> assigned));
    }

    private static void checkLoaded(MetadataImage image) throws FailureException {
        if (image.brokers().isEmpty()) {
            throw Failures.noLeader("this broker has not received the cluster metadata yet")
                    .toException();
        }
    }

    /** Fails only if a later heartbeat would not succeed either. */
    private CompletableFuture<?> createQueues(RequestContext context, String group, Member member) {
        MetadataImage image = metadata.image();
        List<CompletableFuture<Boolean>> creations = member.assigned().keySet().stream()
                .map(PartitionKey::topicId)
                .distinct()
                .filter(id -> image.queues().get(group, id) == null)
                .map(groups::topicName)
                .filter(topic -> !topic.isEmpty())
                .map(topic -> queues.create(context, group, topic)
                        .thenApply(_ -> true)
                        .exceptionallyCompose(ShareGroupApi::unlessTransient))
                .toList();
        CompletableFuture<List<Boolean>> created = Futures.all(creations);
        if (!created.isDone()) {
            long waitMs = Math.min(CREATION_WAIT_MS, member.profile().sessionTimeoutMs() / 3);
            timer.schedule(() -> created.complete(List.of()), TimeUnit.MILLISECONDS.toNanos(waitMs));
        }
        return created;
    }

    private static CompletableFuture<Boolean> unlessTransient(Throwable error) {
        Failure failure = Futures.failure(error);
        return failure.reason().isRetriable() || failure.reason() == ErrorReason.UNKNOWN_TOPIC
                ? CompletableFuture.completedFuture(false)
                : Futures.failed(failure);
    }

    private Assignment assignment(String group, Member member) {
        QueuesImage known = metadata.image().queues();
        SortedSet<PartitionKey> partitions = member.target();
        partitions.removeIf(partition -> known.get(group, partition.topicId()) == null);
        return new Assignment(member.epoch(), member.profile().heartbeatIntervalMs(), partitions);
    }

    public CompletableFuture<?> leave(RequestContext context, String group, String memberId) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(group));
            return router.submitInOrder(
                    access,
                    new GroupRequest.ShareLeave(
                            group, memberId, context.principal().name()),
                    group.length() + memberId.length(),
                    deadlineNanos(context));
        });
    }

    /** Reads the members linearizably. Fails with {@code UNKNOWN_GROUP} if the group has neither members nor queues. */
    public CompletableFuture<Group> describe(RequestContext context, String name) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(name));
            return router.read(access.owner(), name, deadlineNanos(context), (_, snapshot) -> {
                Group group = shareGroup(snapshot.state(), name);
                if (!group.isShare() && !metadata.image().queues().hasGroup(name)) {
                    throw new FailureException(
                            ErrorReason.UNKNOWN_GROUP,
                            "there is no share group " + TopicName.quoted(name) + "; list the existing groups");
                }
                return CompletableFuture.completedFuture(groups.visibleTo(access, group));
            });
        });
    }

    /**
     * Checks a change of several queues as a whole. Fails with {@code GROUP_NOT_EMPTY} if the group has members.
     *
     * @param operation what the change needs on the group
     * @return whether the group exists
     */
    public CompletableFuture<Boolean> checkChange(RequestContext context, String name, AclOperation operation) {
        return accessControl.serve(context, access -> {
            access.require(operation, Resource.group(name));
            return router.read(access.owner(), name, deadlineNanos(context), (_, snapshot) -> {
                Group group = shareGroup(snapshot.state(), name);
                if (group.isShare()) {
                    throw GroupErrors.notEmpty(group);
                }
                return CompletableFuture.completedFuture(
                        metadata.image().queues().hasGroup(name));
            });
        });
    }

    private static Group shareGroup(GroupsState state, String name) throws FailureException {
        if (GroupType.of(state, name) == GroupType.CONSUMER) {
            throw GroupErrors.notShareGroup(name);
        }
        return state.groupOrNew(name, 0);
    }

    /**
     * Returns the number of members of each share group that this broker coordinates and the caller may describe. Until
     * the group topic exists, every broker lists all groups.
     */
    public CompletableFuture<SortedMap<String, Integer>> list(RequestContext context) {
        return accessControl.serve(context, access -> {
            int partitions = router.partitions();
            List<Integer> local = router.localPartitions();
            return Futures.all(local.stream()
                            .map(partition -> router.readAll(
                                    access.owner(),
                                    partition,
                                    deadlineNanos(context),
                                    state -> state.groups().resident().stream()
                                            .filter(Group::isShare)
                                            .toList()))
                            .toList())
                    .thenApply(active -> {
                        SortedMap<String, Integer> members = new TreeMap<>();
                        for (QueueImage queue : metadata.image().queues().all()) {
                            if (partitions == 0 || local.contains(Coordinator.partitionOf(queue.group(), partitions))) {
                                members.put(queue.group(), 0);
                            }
                        }
                        active.stream()
                                .flatMap(List::stream)
                                .forEach(group -> members.put(
                                        group.name(), group.members().size()));
                        members.keySet().removeIf(name -> !access.allows(AclOperation.DESCRIBE, Resource.group(name)));
                        return members;
                    });
        });
    }

    private long deadlineNanos(RequestContext context) {
        return clock.nanos() + context.timeoutNanos();
    }
}
