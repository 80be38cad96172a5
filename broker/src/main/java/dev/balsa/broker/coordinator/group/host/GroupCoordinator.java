package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coordinator.group.codec.GroupFormatException;
import dev.balsa.broker.coordinator.group.codec.GroupRecordBatch;
import dev.balsa.broker.coordinator.group.codec.OffsetExporter;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupsQuota;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.metadata.TransactionParticipant;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.statemachine.StateMachine;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This broker's replica of one partition of the consumer group topic. Thread-safe and non-blocking. Futures complete on
 * the event loop and fail with {@link dev.balsa.broker.error.FailureException}.
 */
public final class GroupCoordinator extends Coordinator implements TransactionParticipant {
    private static final int READ_BYTES = 64;
    private static final long MEASUREMENT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MARKER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MAX_MARKER_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final StateMachineRuntime.Options OPTIONS = new StateMachineRuntime.Options(
            "group coordinator",
            /* maxPendingRequests= */ 20_000,
            /* maxCommandsPerEntry= */ 1_000,
            /* maxEntriesInFlight= */ 2,
            /* isEssential= */ false);

    /**
     * The result of a linearizable read.
     *
     * @param heartbeatAgeMs milliseconds since the last heartbeat of each member of the requested group, by member id
     */
    public record ReadResult(GroupsState state, SortedMap<String, Long> heartbeatAgeMs) {}

    private final CoordinatorDependencies dependencies;
    private final StateMachineRuntime<GroupsState, CoordinatorRequest, GroupRecord> runtime;
    private final Runnable topicListener = this::onTopicsChanged;
    private final TransactionFence fence;

    private final Rejections rejections;
    // The last result of activeBytes, and when it was measured.
    private long activeBytes;
    private CachedTable.@Nullable Sizes measuredSizes;
    private long measuredTimeMs;
    private long measuredNanos;

    /** Written on the event loop. */
    private volatile @Nullable ActiveCoordinator active;

    GroupCoordinator(
            int partition,
            RaftGroup group,
            CoordinatorDependencies dependencies,
            StoredGroups store,
            Rejections rejections) {
        super(partition, group, dependencies.leadership(), store);
        this.dependencies = dependencies;
        this.rejections = rejections;
        this.fence = new TransactionFence(dependencies.branches());
        this.runtime = new StateMachineRuntime<>(
                group,
                new Machine(),
                store,
                OPTIONS,
                new StateMachineRuntime.Dependencies(
                        dependencies.worker(),
                        dependencies.retention(),
                        dependencies.targetAssignments().apply(group.id()),
                        dependencies.fatal()));
        dependencies.topics().listen(topicListener);
    }

    /** The committed state of this replica, which may be stale. */
    public GroupsState state() {
        return runtime.state();
    }

    @Override
    public long idleBytes() {
        return state().groups().sizes().idleBytes();
    }

    /** May be half a second old, since measuring visits every member. */
    @Override
    public long activeBytes() {
        GroupsState state = state();
        long nowNanos = dependencies.clock().nanos();
        boolean hasChanged =
                state.lastTimeMs() != measuredTimeMs || !state.groups().sizes().equals(measuredSizes);
        if (hasChanged && (measuredSizes == null || nowNanos - measuredNanos >= MEASUREMENT_INTERVAL_NANOS)) {
            activeBytes = GroupsQuota.activeBytes(state);
            measuredSizes = state.groups().sizes();
            measuredTimeMs = state.lastTimeMs();
            measuredNanos = nowNanos;
        }
        return activeBytes;
    }

    /** The heap that counts toward the limit. Only a leader measures it. */
    long usedBytes() {
        ActiveCoordinator leader = active;
        return leader == null ? 0 : leader.usedBytes();
    }

    /** Only a leader knows the principals. */
    Holding holding(Function<ActiveCoordinator, Holding> largest) {
        ActiveCoordinator leader = active;
        return leader == null ? Holding.NONE : largest.apply(leader);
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
        return submit(request, FairShares.ANONYMOUS, -1, sizeBytes, maxWaitMs, deadlineNanos);
    }

    /**
     * Submits a member's request. A join or leave fails with {@code THROTTLED} if a later request has overtaken it.
     *
     * @param principal is charged for the request, and for what it adds
     * @param sequence grows with each request of the member, modulo 2^31; negative if unknown
     */
    public CompletableFuture<CoordinatorReply> submit(
            GroupRequest request, String principal, int sequence, int sizeBytes, int maxWaitMs, long deadlineNanos) {
        CoordinatorRequest pending = new CoordinatorRequest(
                request, principal, sequence, sizeBytes, TimeUnit.MILLISECONDS.toNanos(maxWaitMs), deadlineNanos);
        pending.countRejection(rejections);
        runtime.submit(pending);
        return pending.reply();
    }

    /**
     * Registers this coordinator with the transaction, then stores the offsets as pending: all of them, or none. The
     * other parameters are those of {@link #submit}.
     */
    public CompletableFuture<CoordinatorReply> commitInTransaction(
            TransactionIdentity transaction,
            GroupRequest.Commit commit,
            String principal,
            TransactionRegistrar registrar,
            int sizeBytes,
            long deadlineNanos) {
        TransactionFence.Watch watch = fence.watch(transaction.producerId());
        return registrar
                .register(transaction, List.of(id()))
                .thenCompose(number -> {
                    var request = new GroupRequest.CommitInTransaction(
                            new TransactionKey(transaction.producerId(), number), commit);
                    var command = new CoordinatorRequest(request, principal, watch, sizeBytes, deadlineNanos);
                    return awaitMarkers(pending -> canCompare(request, pending), deadlineNanos)
                            .thenCompose(_ -> {
                                command.countRejection(rejections);
                                runtime.submit(command);
                                return command.reply();
                            });
                })
                .whenComplete((_, _) -> watch.close());
    }

    /** Whether no other transaction can still change an offset that the commit compares. */
    private boolean canCompare(GroupRequest.CommitInTransaction request, PendingOffsets pending) {
        TopicCatalog catalog = dependencies.topics().catalog();
        for (GroupRequest.Commit.Offset offset : request.commit().offsets()) {
            TopicCatalog.Topic topic = offset.expected().isEmpty() ? null : offset.findTopic(catalog);
            if (topic != null
                    && pending.countOthers(
                                    request.group(),
                                    new PartitionKey(topic.id(), offset.partition()),
                                    request.transaction())
                            > 0) {
                return false;
            }
        }
        return true;
    }

    @Override
    public CompletableFuture<Void> writeMarker(TransactionMarker marker) {
        TransactionKey transaction = new TransactionKey(marker.producerId(), marker.transactionNumber());
        fence.onMarker(transaction);
        long deadlineNanos = dependencies.clock().nanos() + MARKER_TIMEOUT_NANOS;
        return submit(new GroupRequest.EndTransaction(transaction, marker.isCommit()), 0, 0, deadlineNanos)
                .thenApply(_ -> null);
    }

    /**
     * Waits up to 500 ms for a condition on the pending offsets. A producer learns of its commit before the marker
     * arrives here, so its next request would otherwise fail and back off. The future never fails, and its completion
     * does not imply that the condition holds.
     *
     * @param deadlineNanos of the request, which keeps at least half of its remaining time
     */
    public CompletableFuture<Void> awaitMarkers(Predicate<PendingOffsets> isStable, long deadlineNanos) {
        if (isStable.test(runtime.state().pending())) {
            return CompletableFuture.completedFuture(null);
        }
        long nowNanos = dependencies.clock().nanos();
        var waiter = new MarkerWaiters.Waiter(
                isStable,
                nowNanos + Math.min(MAX_MARKER_WAIT_NANOS, (deadlineNanos - nowNanos) / 2),
                new CompletableFuture<>());
        group.execute(() -> {
            if (active == null) {
                waiter.done().complete(null);
            } else {
                active.await(waiter);
            }
        });
        return waiter.done();
    }

    /**
     * Reads all groups of this partition, including every write acknowledged before this call.
     *
     * @param name the group for which heartbeat ages are returned
     */
    public CompletableFuture<ReadResult> read(String name, long deadlineNanos) {
        return read(name, FairShares.ANONYMOUS, deadlineNanos);
    }

    /** @param owner the holder of the read's place in the queue */
    public CompletableFuture<ReadResult> read(String name, String owner, long deadlineNanos) {
        return runtime.read(
                owner,
                state -> new ReadResult(state, Objects.requireNonNull(active).heartbeatAgeMs(name)),
                READ_BYTES,
                deadlineNanos);
    }

    /** Captures the committed offsets for a backup, including every commit acknowledged before this call. */
    public CompletableFuture<CoordinatorCapture> capture(long deadlineNanos) {
        return runtime.read(
                _ -> {
                    var exporter =
                            new OffsetExporter(id(), dependencies.topics().catalog()::truncations);
                    return new CoordinatorCapture(runtime.captureRows(), exporter.table(), exporter);
                },
                0,
                deadlineNanos);
    }

    @Override
    public StateMachineRuntime<?, ?, ?> listener() {
        return runtime;
    }

    private void onTopicsChanged() {
        group.execute(() -> {
            if (active != null) {
                active.checkTopics();
            }
        });
    }

    @Override
    protected void publish(View next) {
        if (!next.leads() || next.term() != view().term()) {
            active = null;
        }
        fence.onRoleChange();
        super.publish(next);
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
        public ActiveCoordinator lead() {
            active = new ActiveCoordinator(runtime, group, dependencies);
            active.checkTopics();
            return active;
        }

        @Override
        public Failure redirect(int leaderId, int term) {
            return Failure.of(
                            ErrorReason.NOT_COORDINATOR,
                            "the group coordinator is broker " + leaderId + "; retry there")
                    .withLeader(new LeaderAndEpoch(leaderId, term));
        }

        @Override
        public void onRoleChange(RaftStatus status) {
            publish(View.of(status));
        }

        @Override
        public void onHalt() {
            dependencies.topics().unlisten(topicListener);
            publish(new View(view().term(), LeaderAndEpoch.UNKNOWN_ID, false));
        }
    }
}
