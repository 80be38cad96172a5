package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.replication.reassignment.ReassignmentDriver;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.retention.StateLogRetention;
import dev.balsa.broker.replication.statemachine.StateMachine.Batch;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.NextTick;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a {@link StateMachine}. Applies committed entries, checkpoints the state off the event loop and, as
 * leader, serves linearizable commands and reads. No method blocks. Methods run on the group's event loop unless they
 * are documented as thread-safe.
 *
 * @param <S> the immutable state
 * @param <C> a command together with its pending response
 * @param <R> a log record
 */
public final class StateMachineRuntime<S, C extends Request<?>, R> implements GroupListener {
    private static final Logger LOG = LoggerFactory.getLogger(StateMachineRuntime.class);

    /** Exceeds the poll intervals of reassignment and retention, which settle only in a tick in which all are due. */
    private static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_100);

    /**
     * Settings of one kind of state machine.
     *
     * @param name the subject of error messages, such as "controller"
     * @param maxPendingRequests further requests are rejected with THROTTLED
     * @param maxEntriesInFlight uncommitted entries at which commands start to queue
     * @param isEssential whether the whole broker depends on this state. If so, it is checkpointed after every commit
     *     rather than once per tick, and the broker stops if the replica halts
     */
    public record Options(
            String name,
            int maxPendingRequests,
            int maxCommandsPerEntry,
            int maxEntriesInFlight,
            boolean isEssential) {}

    /**
     * Services of the broker.
     *
     * @param worker runs blocking disk I/O, one task at a time in order
     * @param assignment the replicas that the group should have
     * @param fatal stops the broker with a reason
     */
    public record Dependencies(
            Executor worker, RetentionDependencies retention, TargetAssignment assignment, Consumer<String> fatal) {}

    private final RaftGroup group;
    private final StateMachine<S, C, R> machine;
    private final Options options;
    private final RuntimeErrors errors;
    private final Consumer<String> fatal;
    private final StoredState<S> store;
    private final StateCheckpointer<S> checkpointer;
    private final StateLogRetention retention;
    private final ReassignmentDriver reassignment;

    private @Nullable CommandPipeline<S, C, R> pipeline;
    private boolean isHalted;
    private boolean isSavedAndEvicted;
    private volatile Checkpoint<S> applied;
    private volatile RaftStatus status;
    private volatile int leadingTerm;

    /** @param store already {@linkplain StoredState#load loaded} */
    public StateMachineRuntime(
            RaftGroup group,
            StateMachine<S, C, R> machine,
            StoredState<S> store,
            Options options,
            Dependencies dependencies) {
        this.group = group;
        this.machine = machine;
        this.options = options;
        this.errors = new RuntimeErrors(options.name());
        this.fatal = dependencies.fatal();
        this.store = store;
        this.applied = store.checkpoint();
        this.status = group.status();

        this.checkpointer = new StateCheckpointer<>(
                store,
                () -> applied,
                dependencies.worker(),
                reason -> group.execute(() -> fail("the state of " + group.id() + " cannot be saved: " + reason)));
        this.retention = new StateLogRetention(group, checkpointer, dependencies.retention());
        this.reassignment = new ReassignmentDriver(group, dependencies.assignment());
    }

    /** Submits a client command. An error response states whether the command may have been written. Thread-safe. */
    public void submit(C command) {
        onLeader(command, leader -> leader.submit(command));
    }

    /**
     * Runs a query on a committed state that includes every write acknowledged before this call. Thread-safe.
     *
     * @param query runs on the event loop
     * @param sizeBytes heap that the read retains; 0 exempts it from event loop backpressure
     * @param deadlineNanos on the broker's monotonic clock
     */
    public <V> CompletableFuture<V> read(Function<S, V> query, int sizeBytes, long deadlineNanos) {
        return read(FairShares.ANONYMOUS, query, sizeBytes, deadlineNanos);
    }

    /** @param owner the holder of the read's place in the queue */
    public <V> CompletableFuture<V> read(String owner, Function<S, V> query, int sizeBytes, long deadlineNanos) {
        Request<V> request = new Request<>(owner, sizeBytes, deadlineNanos);
        Consumer<S> sender = state -> request.reply().complete(query.apply(state));
        onLeader(request, leader -> leader.read(new PendingResponses.Response<>(request, sender)));
        return request.reply();
    }

    private void onLeader(Request<?> request, Consumer<CommandPipeline<S, C, R>> action) {
        Runnable task = () -> {
            if (pipeline == null) {
                request.fail(redirect());
            } else {
                action.accept(pipeline);
            }
        };
        if (request.sizeBytes() == 0) {
            // Control requests must get through while producers saturate the event loop.
            group.execute(task);
        } else if (!group.offer(request.sizeBytes(), task)) {
            request.fail(errors.overloaded());
        }
    }

    /** Submits commands of the state machine itself, such as timeouts. The caller bounds their number. */
    public void submitInternal(List<C> commands) {
        if (pipeline == null) {
            commands.forEach(command -> command.fail(redirect()));
        } else {
            pipeline.enqueue(commands);
        }
    }

    /** The committed state of this replica, which may be stale. Thread-safe. */
    public S state() {
        return applied.state();
    }

    /** Returns the rows of the current committed state, once they are saved. The caller closes them. */
    public CompletableFuture<StateStore.View> captureRows() {
        return checkpointer.capture();
    }

    /** The state including this leader's uncommitted entries. */
    public S latestState() {
        return pipeline == null ? state() : pipeline.latestState();
    }

    /** Whether this replica leads and executes requests. A leader queues them until its state machine is ready. */
    public boolean isServing() {
        return pipeline != null && pipeline.isServing();
    }

    /** The Raft status as of the last role or configuration change. Thread-safe. */
    public RaftStatus status() {
        return status;
    }

    /** The term in which this replica leads with all earlier entries applied, or 0. Thread-safe. */
    public int leadingTerm() {
        return leadingTerm;
    }

    /** Makes reads that still use this stopped replica's rows fail, because the rows may be deleted. Thread-safe. */
    public void close() {
        store.close();
    }

    private void refreshConfiguration() {
        status = group.status();
    }

    private Failure redirect() {
        ReplicaId leader = status.leader();
        return isHalted || leader == null || leader.equals(status.self())
                ? errors.noLeader()
                : machine.redirect(leader.brokerId(), status.term());
    }

    @Override
    public void onRoleChanged(RaftStatus newStatus) {
        status = newStatus;
        if (isHalted) {
            return;
        }
        retention.onRoleChange(newStatus);
        machine.onRoleChange(newStatus);
        boolean leads = newStatus.role() == Role.LEADER;
        if (pipeline != null && (!leads || pipeline.term() != newStatus.term())) {
            resign();
        }
        if (leads && pipeline == null) {
            pipeline = new CommandPipeline<>(newStatus.term(), group, machine, options, () -> applied);
        }
    }

    private void resign() {
        CommandPipeline<S, C, R> ended = pipeline;
        pipeline = null;
        leadingTerm = 0;
        if (ended != null) {
            ended.close(redirect());
        }
    }

    @Override
    public void onProposed(long token, long firstIndex, int term) {
        if (StateLogRetention.owns(token)) {
            retention.onProposed(token, firstIndex);
        } else if (pipeline != null && pipeline.term() == token) {
            pipeline.onProposed(firstIndex);
        }
    }

    @Override
    public void onRejected(long token, RejectReason reason) {
        if (StateLogRetention.owns(token)) {
            retention.onRejected(token);
        } else if (pipeline != null && pipeline.term() == token) {
            pipeline.onRejected(reason);
        }
    }

    @Override
    public void onDurable(long durableIndex) {}

    @Override
    public void onCommitted(List<Entry> entries) {
        for (Entry entry : entries) {
            if (isHalted) {
                return;
            }
            try {
                apply(entry);
            } catch (IOException | UncheckedIOException | IllegalStateException e) {
                fail("entry " + entry.id() + " of " + group.id() + " cannot be applied: " + e.getMessage());
            }
        }
        if (options.isEssential()) {
            checkpointer.schedule();
        }
    }

    private void apply(Entry entry) throws IOException {
        retention.onCommitted(entry);
        if (entry.kind() == EntryKind.CONFIGURATION) {
            refreshConfiguration();
        }
        if (pipeline != null && entry.term() > pipeline.term()) {
            resign();
        }
        CommandPipeline<S, C, R> leader = pipeline != null && pipeline.term() == entry.term() ? pipeline : null;
        if (entry.index() <= applied.index()) {
            if (leader != null) {
                throw new IllegalStateException("the saved state, at index " + applied.index()
                        + ", is newer than the log; restore the whole data directory from a single backup");
            }
            return;
        }
        CommandPipeline.InFlight<S, R> own = leader == null ? null : leader.takeCommitted(entry);
        Batch<R> batch = own == null ? decode(entry) : own.batch();
        applied = new Checkpoint<>(
                entry.index(), machine.apply(state(), entry.index(), batch, own == null ? null : own.state()));
        if (leader != null) {
            leader.onApplied(entry, batch.records());
            leadingTerm = leader.term();
        }
    }

    private Batch<R> decode(Entry entry) throws IOException {
        return entry.kind() == EntryKind.DATA ? machine.decode(EntryFrame.payload(entry)) : new Batch<>(List.of(), 0);
    }

    @Override
    public GroupSnapshots snapshots() {
        return checkpointer;
    }

    @Override
    public void onSnapshotInstalled(SnapshotMetadata snapshot) {
        S before = state();
        applied = store.checkpoint();
        refreshConfiguration();
        machine.onSnapshotInstalled(before, state());
        LOG.info("{}: installed a {} snapshot at index {}", group.id(), options.name(), applied.index());
    }

    @Override
    public void onTick(long nowNanos) {
        if (isHalted) {
            return;
        }
        if (pipeline != null) {
            pipeline.tick(nowNanos);
        }
        reassignment.tick(nowNanos);
        checkpointer.tick(nowNanos);
        retention.tick(nowNanos);
        evict();
    }

    @Override
    public boolean usesSessions() {
        return true;
    }

    @Override
    public boolean isPaced() {
        return false;
    }

    @Override
    public NextTick nextTick(long nowNanos) {
        long timerNanos = pipeline == null ? Long.MAX_VALUE : pipeline.sleepNanos(nowNanos);
        if (timerNanos == 0 || !isSavedAndEvicted) {
            return NextTick.NOW;
        }
        long pollNanos =
                reassignment.isSettled() && retention.isSettled() ? retention.sleepNanos(nowNanos) : SETTLE_NANOS;
        return new NextTick(Math.min(timerNanos, pollNanos), /* isIdle= */ false, /* isPolled= */ false);
    }

    private void evict() {
        // Read first: a checkpoint that completes later may allow another eviction.
        boolean isSaved = !checkpointer.hasWork();
        UnaryOperator<S> eviction = store.eviction(state());
        isSavedAndEvicted = isSaved && eviction == null;
        if (eviction != null) {
            applied = new Checkpoint<>(applied.index(), eviction.apply(state()));
            if (pipeline != null) {
                pipeline.evict(eviction);
            }
        }
    }

    @Override
    public void onHalted(String reason) {
        halt(reason, options.isEssential());
    }

    private void fail(String reason) {
        halt(reason, true);
    }

    private void halt(String reason, boolean stopsBroker) {
        if (isHalted) {
            return;
        }
        isHalted = true;
        machine.onHalt();
        resign();
        if (stopsBroker) {
            fatal.accept("the " + options.name() + " replica halted: " + reason);
        }
    }
}
