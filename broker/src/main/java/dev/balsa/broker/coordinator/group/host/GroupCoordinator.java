package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.codec.GroupFormatException;
import dev.balsa.broker.coordinator.group.codec.GroupRecordBatch;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.statemachine.StateMachine;
import dev.balsa.broker.statemachine.StateMachineRuntime;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * This broker's replica of one partition of the consumer group topic. Thread-safe and non-blocking. Futures complete on
 * the event loop and fail with {@link dev.balsa.broker.error.FailureException}.
 */
public final class GroupCoordinator {
    private static final int READ_BYTES = 64;
    private static final StateMachineRuntime.Options OPTIONS =
            new StateMachineRuntime.Options("group coordinator", 20_000, 1_000, 2, false);

    /**
     * The leadership that this replica last observed.
     *
     * @param leaderId -1 when unknown
     */
    public record View(int term, int leaderId, boolean leads) {}

    /**
     * The result of a linearizable read.
     *
     * @param heartbeatAgeMs milliseconds since the last heartbeat of each member of the requested group, by member id
     */
    public record ReadResult(GroupsState state, SortedMap<String, Long> heartbeatAgeMs) {}

    private final int partition;
    private final RaftGroup group;
    private final CoordinatorPorts ports;
    private final StateMachineRuntime<GroupsState, CoordinatorRequest, GroupRecord> runtime;
    private final Runnable topicListener = this::onTopicsChanged;
    private volatile View view = new View(0, LeaderAddress.UNKNOWN_ID, false);

    /** Event loop only. */
    private @Nullable ActiveCoordinator active;

    GroupCoordinator(int partition, RaftGroup group, CoordinatorPorts ports, StoredGroups store) {
        this.partition = partition;
        this.group = group;
        this.ports = ports;
        this.runtime = new StateMachineRuntime<>(
                group,
                new Machine(),
                store,
                OPTIONS,
                new StateMachineRuntime.Ports(
                        ports.worker(),
                        ports.retention(),
                        ports.targetAssignments().apply(group.id()),
                        ports.fatal()));
        ports.topics().listen(topicListener);
    }

    public int partition() {
        return partition;
    }

    public GroupId id() {
        return group.id();
    }

    public View view() {
        return view;
    }

    /** Whether this replica is part of its Raft group's configuration. */
    public boolean isMember() {
        return runtime.isMember();
    }

    /**
     * Executes a request. The future completes once a quorum has confirmed the result.
     *
     * @param sizeBytes heap that the request retains
     * @param maxWaitMs how long a heartbeat may long-poll for an assignment change
     * @param deadlineNanos on the broker's monotonic clock
     */
    public CompletableFuture<CoordinatorReply> submit(
            GroupRequest request, int sizeBytes, int maxWaitMs, long deadlineNanos) {
        CoordinatorRequest pending =
                new CoordinatorRequest(request, sizeBytes, TimeUnit.MILLISECONDS.toNanos(maxWaitMs), deadlineNanos);
        runtime.submit(pending);
        return pending.reply();
    }

    /**
     * Reads all groups of this partition, including every write acknowledged before this call.
     *
     * @param name the group for which heartbeat ages are returned
     */
    public CompletableFuture<ReadResult> read(String name, long deadlineNanos) {
        return runtime.read(
                state -> new ReadResult(state, Objects.requireNonNull(active).heartbeatAgeMs(name)),
                READ_BYTES,
                deadlineNanos);
    }

    GroupListener listener() {
        return runtime;
    }

    private void onTopicsChanged() {
        group.execute(() -> {
            if (active != null) {
                active.checkTopics();
            }
        });
    }

    private void publish(View next) {
        if (!next.leads() || next.term() != view.term()) {
            active = null;
        }
        view = next;
        ports.leadership().onLeaderChange(group.id(), next.term(), next.leaderId());
    }

    private final class Machine implements StateMachine<GroupsState, CoordinatorRequest, GroupRecord> {
        @Override
        public ByteBuffer encode(StateMachine.Batch<GroupRecord> batch) {
            return new GroupRecordBatch(batch.records(), batch.timeMs()).encode();
        }

        @Override
        public StateMachine.Batch<GroupRecord> decode(ByteBuffer payload) throws IOException {
            try {
                GroupRecordBatch batch = GroupRecordBatch.decode(payload);
                return new StateMachine.Batch<>(batch.records(), batch.timeMs());
            } catch (GroupFormatException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public GroupsState apply(
                GroupsState state, long index, StateMachine.Batch<GroupRecord> batch, @Nullable GroupsState decided) {
            return decided != null ? decided : state.apply(batch.records(), batch.timeMs());
        }

        @Override
        public ActiveCoordinator lead(long timeMs) {
            active = new ActiveCoordinator(runtime, group, ports, timeMs);
            active.checkTopics();
            return active;
        }

        @Override
        public Failure redirect(int leaderId, int term) {
            return Failure.of(
                            ErrorReason.NOT_COORDINATOR,
                            "the group coordinator is broker " + leaderId + "; retry there")
                    .withLeader(new LeaderAddress(leaderId, "", term));
        }

        @Override
        public void onRoleChange(RaftStatus status) {
            ReplicaId leader = status.leader();
            int leaderId = leader == null ? LeaderAddress.UNKNOWN_ID : leader.brokerId();
            publish(new View(status.term(), leaderId, status.role() == Role.LEADER));
        }

        @Override
        public void onHalt() {
            ports.topics().unlisten(topicListener);
            publish(new View(view.term(), LeaderAddress.UNKNOWN_ID, false));
        }
    }
}
