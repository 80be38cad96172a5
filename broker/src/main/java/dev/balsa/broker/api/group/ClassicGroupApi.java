package dev.balsa.broker.api.group;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.host.CoordinatorReply;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Kafka's classic group protocol, in which the group's leader computes the assignment. Such groups share their offsets
 * and administration with the others; see {@link GroupApi}, also for the common parameters and errors.
 *
 * <p>A join or sync may wait for other members for as long as the rebalance timeout. The member's session is renewed
 * meanwhile, unless the request is cancelled. In a group with server-side assignment, neither waits.
 */
public final class ClassicGroupApi {
    private static final Bytes NO_PARTITIONS = ConsumerEncoding.assignment(0, Map.of());

    private final Set<String> withheld = ConcurrentHashMap.newKeySet();
    private final GroupRouter router;
    private final MetadataSource metadata;
    private final MonotonicClock clock;
    private final AccessControl accessControl;
    private final Interception interception;

    public ClassicGroupApi(
            GroupRouter router,
            MetadataSource metadata,
            MonotonicClock clock,
            AccessControl accessControl,
            Interception interception) {
        this.interception = interception;
        this.accessControl = accessControl;
        this.router = router;
        this.metadata = metadata;
        this.clock = clock;
    }

    /**
     * Waits for the end of the join phase.
     *
     * @return the group in the member's generation; empty if the client must repeat its join with the offered id
     */
    public CompletableFuture<Optional<Group>> join(
            RequestContext context, GroupRequest.ClassicJoin join, int sizeBytes) {
        Futures.Start<Optional<Group>> serve = () -> accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(join.group()));
            checkHasMetadata();
            return await(access, join, sizeBytes).thenApply(reply -> Optional.ofNullable(reply.group()));
        });
        return interception.isEnabled()
                ? interception
                        .begin(context, Operation.JOIN, join.group(), "")
                        .around(serve, group -> group.isPresent() ? List.of() : null)
                : Futures.attempt(serve);
    }

    /** Waits for the leader's assignment, and returns the stable group. */
    public CompletableFuture<Group> sync(RequestContext context, GroupRequest.ClassicSync sync, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(sync.group()));
            boolean isWithheld = !sync.assignments().isEmpty() && withheld.remove(sync.group());
            return await(access, isWithheld ? withoutPartitions(sync) : sync, sizeBytes)
                    .thenApply(reply -> Objects.requireNonNull(reply.group(), "sync response without a group"));
        });
    }

    /**
     * Replaces the next assignment of a cooperative group with an empty one, for {@link GroupFaultApi}. Its members
     * revoke nothing otherwise. They then join again by themselves (KIP-429).
     */
    void withholdNextAssignment(String group) {
        withheld.add(group);
    }

    private static GroupRequest.ClassicSync withoutPartitions(GroupRequest.ClassicSync sync) {
        Map<String, GroupRequest.ClassicSync.Assignment> none = new HashMap<>(sync.assignments());
        none.replaceAll((_, _) -> new GroupRequest.ClassicSync.Assignment(NO_PARTITIONS, Map.of()));
        return new GroupRequest.ClassicSync(
                sync.group(),
                sync.memberId(),
                sync.instanceId(),
                sync.generation(),
                sync.protocolType(),
                sync.protocol(),
                none);
    }

    public CompletableFuture<?> heartbeat(
            RequestContext context, GroupRequest.ClassicHeartbeat heartbeat, int sizeBytes) {
        Futures.Start<CoordinatorReply> serve = () -> accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(heartbeat.group()));
            return router.submitInOrder(access, heartbeat, sizeBytes, clock.nanos() + context.timeoutNanos());
        });
        return interception.isEnabled()
                ? interception
                        .begin(context, Operation.HEARTBEAT, heartbeat.group(), "")
                        .around(serve, _ -> List.of())
                : Futures.attempt(serve);
    }

    /** Removes a member from a group of either type. The cause is truncated to 249 characters. */
    public CompletableFuture<?> remove(RequestContext context, GroupRequest.RemoveMember remove, int sizeBytes) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(remove.group()));
            GroupRequest truncated = new GroupRequest.RemoveMember(
                    remove.group(), remove.memberId(), remove.instanceId(), GroupApi.truncate(remove.cause()));
            return router.submit(access.owner(), truncated, sizeBytes, clock.nanos() + context.timeoutNanos());
        });
    }

    private CompletableFuture<CoordinatorReply> await(Access access, GroupRequest request, int sizeBytes) {
        RequestContext context = access.context();
        long deadlineNanos = clock.nanos() + context.timeoutNanos();
        return router.route(request.group(), coordinator -> {
            CompletableFuture<CoordinatorReply> reply =
                    coordinator.submit(request, access.owner(), context.sequence(), sizeBytes, 0, deadlineNanos);
            context.onCancel(() -> reply.cancel(false));
            return reply;
        });
    }

    private void checkHasMetadata() throws FailureException {
        if (metadata.image().brokers().isEmpty()) {
            throw Failures.noLeader("this broker has not received the cluster metadata yet")
                    .toException();
        }
    }
}
