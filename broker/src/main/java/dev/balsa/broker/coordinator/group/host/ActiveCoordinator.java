package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.DecisionRound;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupsQuota;
import dev.balsa.broker.coordinator.group.decide.ShareMembers;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.replication.statemachine.Request;
import dev.balsa.broker.replication.statemachine.StateMachine;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.broker.replication.statemachine.TableSweep;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.ReadCallback;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The unreplicated state of a group coordinator during one leader term: member sessions, long-polling heartbeats and
 * expiry timers. Event loop only.
 */
final class ActiveCoordinator implements StateMachine.Leader<GroupsState, CoordinatorRequest, GroupRecord> {
    private static final long SESSION_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final StateMachineRuntime<GroupsState, CoordinatorRequest, GroupRecord> runtime;
    private final RaftGroup group;
    private final CoordinatorDependencies dependencies;
    private final MemberSessions sessions;
    private final IncrementalHeartbeats incremental;
    private final GroupsQuota quota;
    private final DelayedHeartbeats heartbeats = new DelayedHeartbeats();
    private final ClassicWaiters classicWaiters = new ClassicWaiters();
    private final ClassicPhases classicPhases;
    private final OfferedIds offeredIds = new OfferedIds();
    private final RequestOrder order = new RequestOrder();
    private final AbandonedTopics abandoned;
    private final long offsetCheckNanos;
    private final TableSweep<Group, GroupRequest> emptyGroups;
    private final MarkerWaiters markerWaiters = new MarkerWaiters();

    /** Timers pause while their earlier requests are pending, which bounds the queue. */
    private int pendingInternal;

    private boolean isTopicCheckDue;
    private boolean isConfirming;
    private boolean isConfirmed;
    private long sessionsCheckedNanos;
    private long offsetsCheckedNanos;

    ActiveCoordinator(
            StateMachineRuntime<GroupsState, CoordinatorRequest, GroupRecord> runtime,
            RaftGroup group,
            CoordinatorDependencies dependencies) {
        this.runtime = runtime;
        this.group = group;
        this.dependencies = dependencies;
        this.abandoned = new AbandonedTopics(dependencies.settings().offsetRetentionMs());
        this.offsetCheckNanos = TableSweep.pauseNanos(dependencies.settings().offsetRetentionMs(), 0);
        this.quota = new GroupsQuota(dependencies.settings(), group.status().term());
        this.emptyGroups = new TableSweep<>(
                dependencies.worker(),
                group::execute,
                dependencies.settings().offsetRetentionMs(),
                dependencies.clock().nanos(),
                this::submit);
        this.incremental = new IncrementalHeartbeats(runtime.state());
        this.classicPhases = new ClassicPhases(runtime.state());
        this.sessions = new MemberSessions(runtime.state(), dependencies.clock().nanos());
    }

    /** With older metadata than its predecessor, a leader would treat new topics as deleted. */
    @Override
    public boolean isReady() {
        return !runtime.state().metadataVersion().isAfter(dependencies.topics().version());
    }

    /** A heartbeat renews the session on arrival, however long it is queued afterwards. */
    @Override
    public void onSubmit(CoordinatorRequest command) {
        if (sessions.isEmpty()) {
            // The time asleep must not count against the first member.
            sessions.tick(dependencies.clock().nanos());
        }
        GroupsState state = runtime.state();
        if (ShareMembers.isForeign(state, command.request())) {
            return;
        }
        switch (command.request()) {
            case GroupRequest.Heartbeat beat ->
                sessions.onHeartbeat(new MemberKey(beat.group(), beat.memberId()), beat.memberEpoch(), state);
            case GroupRequest.ClassicJoin join -> sessions.renew(new MemberKey(join.group(), join.memberId()));
            case GroupRequest.ClassicSync sync ->
                sessions.onClassicRequest(new MemberKey(sync.group(), sync.memberId()), sync.generation(), state);
            case GroupRequest.ClassicHeartbeat beat ->
                sessions.onClassicRequest(new MemberKey(beat.group(), beat.memberId()), beat.generation(), state);
            case GroupRequest.Commit commit ->
                sessions.onClassicRequest(
                        new MemberKey(commit.group(), commit.memberId()), commit.memberEpoch(), state);
            default -> {}
        }
    }

    @Override
    public StateMachine.Round<GroupsState, CoordinatorRequest, GroupRecord> newRound(GroupsState state) {
        long nowMs =
                ClusterTime.next(state.lastTimeMs(), dependencies.wallClock().millis());
        DecisionRound round = new DecisionRound(
                dependencies.settings(), quota, state, dependencies.topics().catalog(), nowMs);
        // A round begins with records only if it removes the members from before a forced recovery.
        if (!round.records().isEmpty()) {
            dependencies.branches().mark(RareBranch.STALE_MEMBERS_REMOVED);
        }
        return new StateMachine.Round<>() {
            @Override
            public Consumer<GroupsState> decide(CoordinatorRequest command) throws FailureException {
                if (isObsoleteExpiry(command.request())) {
                    return _ -> command.complete(List.of());
                }
                command.checkNotFenced();
                order.check(command);
                DecisionRound.Result result = round.add(
                        incremental.resolve(offeredIds.resolve(command.request()), round.state()), command.owner());
                order.onAccepted(command, round.state());
                return committed -> respond(command, result, committed);
            }

            @Override
            public boolean isFull() {
                return round.isFull();
            }

            @Override
            public StateMachine.Batch<GroupRecord> finish() {
                round.finish();
                return new StateMachine.Batch<>(round.records(), nowMs);
            }

            @Override
            public GroupsState state() {
                return round.state();
            }
        };
    }

    private void respond(CoordinatorRequest command, DecisionRound.Result result, GroupsState committed) {
        switch (command.request()) {
            case GroupRequest.Heartbeat beat ->
                heartbeats.completeOrDelay(
                        command, beat, committed, dependencies.clock().nanos());
            case GroupRequest.ClassicJoin join
            when join.origin() == GroupRequest.ClassicJoin.IdOrigin.OFFERED && !result.writes() -> {
                offeredIds.add(join);
                command.complete(List.of());
            }
            case GroupRequest.ClassicJoin join -> classicWaiters.completeOrDelay(command, join, committed);
            case GroupRequest.ClassicSync sync -> classicWaiters.completeOrDelay(command, sync, committed);
            default -> command.complete(result.partFailures());
        }
    }

    /** Whether the member has sent a heartbeat since its expiry was queued. */
    private boolean isObsoleteExpiry(GroupRequest request) {
        return request instanceof GroupRequest.Expire expire
                && expire.cause() == Cause.SESSION_EXPIRED
                && !sessions.isExpired(new MemberKey(expire.group(), expire.memberId()), runtime.state());
    }

    @Override
    public void onCommit(List<GroupRecord> records, GroupsState state) {
        Set<String> changed = new LinkedHashSet<>();
        for (GroupRecord record : records) {
            if (record instanceof GroupRecord.Classic || record instanceof GroupRecord.MemberRemoved) {
                changed.add(record.group());
            }
            offeredIds.onApplied(record);
            order.onApplied(record, runtime.latestState());
            sessions.onApplied(record, state);
            incremental.onApplied(record, state);
            heartbeats.onApplied(record, state);
            abandoned.onApplied(record);
        }
        for (String name : changed) {
            classicPhases.onChanged(name, state, sessions.elapsedNanos());
            classicWaiters.onChanged(name, state);
        }
        markerWaiters.onCommit(state);
    }

    void await(MarkerWaiters.Waiter waiter) {
        markerWaiters.add(waiter, runtime.state());
    }

    @Override
    public void tick(long nowNanos) {
        sessions.tick(nowNanos);
        classicWaiters.renew(sessions);
        markerWaiters.tick(nowNanos);
        heartbeats.tick(runtime.state(), nowNanos);
        quota.refresh(runtime.latestState(), dependencies.wallClock().millis());
        if (pendingInternal > 0) {
            return;
        }
        if (isTopicCheckDue) {
            checkTopics();
        }
        long elapsedNanos = sessions.elapsedNanos();
        if (elapsedNanos - sessionsCheckedNanos >= SESSION_CHECK_NANOS) {
            sessionsCheckedNanos = elapsedNanos;
            expireMembers(nowNanos);
        }
        if (elapsedNanos - offsetsCheckedNanos >= offsetCheckNanos) {
            offsetsCheckedNanos = elapsedNanos;
            submit(abandoned.expired(runtime.state(), expiryMs()));
        }
        if (emptyGroups.isDue(nowNanos)) {
            long logTimeMs = expiryMs();
            TopicCatalog catalog = dependencies.topics().catalog();
            emptyGroups.step(
                    nowNanos,
                    runtime.state().groups(),
                    empty -> DecisionRound.cleanUp(empty, dependencies.settings(), catalog, logTimeMs));
        }
    }

    /**
     * A leader that is cut off from its followers is probably cut off from the members too. It therefore needs a lease,
     * or else a ReadIndex round that has ended since the previous check.
     */
    private void expireMembers(long nowNanos) {
        List<GroupRequest> overdue = new ArrayList<>(sessions.overdue(runtime.state()));
        overdue.addAll(classicPhases.overdue(runtime.state(), sessions.elapsedNanos()));
        boolean hasMajority = isConfirmed || group.mayServeReads(nowNanos);
        isConfirmed = false;
        if (hasMajority) {
            submit(overdue);
        } else if (!overdue.isEmpty() && !isConfirming) {
            confirmLeader();
        }
    }

    private void confirmLeader() {
        isConfirming = true;
        group.readIndex(new ReadCallback() {
            @Override
            public void onReady(long index) {
                isConfirming = false;
                isConfirmed = true;
            }

            @Override
            public void onFailed(RejectReason reason) {
                isConfirming = false;
            }
        });
    }

    /** Sessions count ticks. Delayed heartbeats, classic phases and abandoned topics all imply a session. */
    @Override
    public long sleepNanos(long nowNanos) {
        return sessions.isEmpty() && markerWaiters.isEmpty() && !isTopicCheckDue
                ? Math.min(emptyGroups.sleepNanos(nowNanos), quota.sleepNanos())
                : 0;
    }

    /** The heap that the groups take, as of a few seconds ago. Thread-safe. */
    long usedBytes() {
        return quota.usedBytes();
    }

    /** Thread-safe. */
    Holding largestInMemory() {
        return quota.largestInMemory();
    }

    /** Thread-safe. */
    Holding largestStored() {
        return quota.largestStored(runtime.state());
    }

    /** Rebalances the groups whose topics were created, deleted or expanded. The expiry pass checks evicted groups. */
    void checkTopics() {
        isTopicCheckDue = pendingInternal > 0;
        if (!isTopicCheckDue) {
            submit(runtime.latestState().groups().resident().stream()
                    .map(resident -> new GroupRequest.CheckTopics(resident.name()))
                    .toList());
        }
    }

    private long expiryMs() {
        return dependencies
                .retention()
                .clock()
                .now()
                .expiryMs(dependencies.settings().offsetRetentionMs());
    }

    private void submit(List<? extends GroupRequest> requests) {
        List<CoordinatorRequest> commands = new ArrayList<>();
        for (GroupRequest request : requests) {
            CoordinatorRequest command =
                    new CoordinatorRequest(request, FairShares.ANONYMOUS, -1, 0, 0, Request.NO_DEADLINE);
            var _ = command.reply().whenComplete((_, error) -> {
                pendingInternal--;
                // The other internal requests are periodic and need no retry.
                isTopicCheckDue |= error != null && request instanceof GroupRequest.CheckTopics;
            });
            commands.add(command);
        }
        pendingInternal += commands.size();
        runtime.submitInternal(commands);
    }

    /** Milliseconds since the last heartbeat of each member of the group. */
    SortedMap<String, Long> heartbeatAgeMs(String name) {
        return sessions.heartbeatAgeMs(name);
    }

    @Override
    public void close(Failure redirect) {
        heartbeats.failAll(redirect);
        classicWaiters.failAll(redirect);
        markerWaiters.releaseAll();
    }
}
