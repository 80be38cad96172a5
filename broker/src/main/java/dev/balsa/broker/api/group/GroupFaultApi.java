package dev.balsa.broker.api.group;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.CompletableFuture;

/**
 * Disturbs consumer groups for tests. Served by the group's coordinator. A rebalance fails with {@code UNKNOWN_GROUP}
 * if the group does not exist.
 */
public final class GroupFaultApi {
    private static final int REQUEST_BYTES = 256;

    /** Rejects a request unless fault injection is on and its principal may use it. */
    public interface Guard {
        void authorize(RequestContext context, String action) throws FailureException;
    }

    private final Guard faults;
    private final GroupRouter router;
    private final ClassicGroupApi classicGroups;
    private final MonotonicClock clock;

    public GroupFaultApi(Guard faults, GroupRouter router, ClassicGroupApi classicGroups, MonotonicClock clock) {
        this.faults = faults;
        this.router = router;
        this.classicGroups = classicGroups;
        this.clock = clock;
    }

    /** Starts a rebalance in which every member must revoke all of its partitions before it gets any again. */
    public CompletableFuture<?> rebalance(RequestContext context, String name) {
        return Futures.attempt(() -> {
            faults.authorize(context, "ForceRebalance");
            long deadlineNanos = clock.nanos() + context.timeoutNanos();
            return router.read(FairShares.ANONYMOUS, name, deadlineNanos, (coordinator, snapshot) -> {
                var group = GroupRouter.existing(snapshot.state(), name);
                boolean hasPartitions = group.members().values().stream()
                        .anyMatch(member -> !member.assigned().isEmpty());
                if (hasPartitions
                        && group.classic() != null
                        && group.assignor().equals(ClassicGroup.COOPERATIVE_ASSIGNOR)) {
                    classicGroups.withholdNextAssignment(name);
                }
                return coordinator.submit(new GroupRequest.RevokeAll(name), REQUEST_BYTES, 0, deadlineNanos);
            });
        });
    }

    /** Removes a member without its knowledge, as a session timeout would. Fails with {@code UNKNOWN_MEMBER}. */
    public CompletableFuture<?> expireMember(RequestContext context, String group, String memberId) {
        return Futures.attempt(() -> {
            faults.authorize(context, "ExpireMember");
            var remove = new GroupRequest.RemoveMember(group, memberId, "", "session expired by fault injection");
            return router.submit(FairShares.ANONYMOUS, remove, REQUEST_BYTES, clock.nanos() + context.timeoutNanos());
        });
    }

    /** Transfers the leadership of the group's partition of the internal topic, with all of its groups. */
    public CompletableFuture<?> moveCoordinator(RequestContext context, String group, int toBroker) {
        return Futures.attempt(() -> {
            faults.authorize(context, "MoveCoordinator");
            return router.route(group, coordinator -> coordinator.transferLeadership(toBroker));
        });
    }
}
