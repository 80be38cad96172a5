package dev.balsa.broker.partition;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.metadata.TransactionParticipant;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.partition.compaction.ReplicaCompaction;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.LogBoundary;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.RemoteRecords;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.partition.produce.AbortedMemory;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProducePath;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.produce.WriteQueue;
import dev.balsa.broker.partition.retention.ControlPath;
import dev.balsa.broker.partition.retention.RecordDeletion;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.PartitionSnapshots;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.PartitionStateSaver;
import dev.balsa.broker.partition.state.ProducerListing;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateLoss;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.NextTick;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a partition. Applies committed entries to the {@link PartitionState}, and passes Raft's events to the
 * produce and read paths and then to its {@linkplain ReplicaComponent components}. A producer can read its records as
 * soon as their commit is acknowledged. Public methods are thread-safe; everything else runs on the Raft group's event
 * loop.
 */
public final class PartitionReplica implements TransactionParticipant {
    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionId partition;
    private final PartitionDependencies dependencies;
    private final ReplicaId self;
    private final PartitionLeadership leadership;
    private final PartitionState state;
    private final AbortedMemory.Share abortedMemory;
    private final Set<RaftGroupId> withOpenTransactions;
    private final ProducePath produces;
    private final ReadPath reads;
    private final PartitionStateSaver saver;
    private final ControlPath control;
    private final RecordDeletion deletion;
    private final ReplicaContext context;
    private final List<ReplicaComponent> components;
    private final IncompleteState incomplete;
    private final RemoteRecords remote;
    private final PartitionSnapshots snapshots;
    private final ReplicaRecovery recovery;
    private final Listener listener = new Listener();

    private final PartitionSettings settings;
    private boolean hasOpenTransactions;
    private boolean yieldsLeadership;
    private NextTick componentsTick = NextTick.NOW;
    private volatile boolean isMember;
    private volatile long appliedIndex;

    private volatile ReplicaView view = ReplicaView.INITIAL;

    PartitionReplica(
            RaftGroup group,
            PartitionLog log,
            PartitionSettings settings,
            PartitionDependencies dependencies,
            PartitionState state,
            PartitionBudgets budgets,
            Set<RaftGroupId> withOpenTransactions,
            Set<RaftGroupId> withPendingLoss) {
        GroupDescriptor descriptor = log.descriptor();
        this.group = group;
        this.log = log;
        this.partition = new PartitionId(descriptor.topic(), descriptor.partition());
        this.dependencies = dependencies;
        this.self = descriptor.self();
        this.isMember = group.status().isMember();
        this.settings = settings;
        this.leadership = new PartitionLeadership(partition);
        this.state = state;
        this.appliedIndex = state.appliedIndex();
        this.abortedMemory = budgets.aborted().new Share();
        this.withOpenTransactions = withOpenTransactions;
        this.reads = new ReadPath(
                group, log, partition, leadership, state, settings, dependencies.clock(), dependencies.coldReads());
        this.produces = new ProducePath(
                group,
                leadership,
                state,
                settings,
                dependencies.clock(),
                reads::startOffset,
                reads::highWatermark,
                (deadlineNanos, found, failed) ->
                        reads.awaitBarrier(deadlineNanos, () -> found.accept(reads.highWatermark()), failed),
                budgets,
                abortedMemory,
                this::checkWrite,
                dependencies.branches());
        this.saver =
                new PartitionStateSaver(group.id(), state, dependencies.states(), budgets.producers(), group::execute);
        this.control = new ControlPath(group, leadership);
        this.deletion = new RecordDeletion(reads, control);
        this.context = new ReplicaContext(
                group, log, partition, leadership, state, reads, control, new SnapshotFile(), dependencies);
        List<ReplicaComponent> ofFeatures = dependencies.features().stream()
                .map(feature -> feature.newComponent(context))
                .toList();
        this.remote = ofFeatures.stream()
                .flatMap(component -> component.remoteRecords().stream())
                .findFirst()
                .orElse(RemoteRecords.NONE);
        reads.readRemoteFrom(remote);
        var compaction = new ReplicaCompaction(
                group,
                log,
                state,
                dependencies.cleaner(),
                dependencies.retention().policies().apply(group.id()));
        this.incomplete = new IncompleteState(context, withPendingLoss);
        reads.leaveReadsToSuccessorIf(incomplete::hasSuccessor);
        this.components = Stream.concat(
                        Stream.of(new ReplicaHousekeeping(context, compaction, remote), incomplete),
                        ofFeatures.stream())
                .toList();
        this.snapshots = new PartitionSnapshots(
                group.id(),
                state,
                () -> dependencies.newState(group.id(), settings),
                dependencies.states(),
                saver,
                compaction,
                incomplete::awaitsSuccessor,
                dependencies.branches());
        this.recovery = new ReplicaRecovery(group, log, state, saver, older -> {
            compaction.abandonFetch();
            restore(older);
            components.forEach(ReplicaComponent::onStateReplaced);
            publish();
        });
        updateYielding();
    }

    /** Returns the component that a feature has added. */
    public <T> T component(Class<T> type) {
        for (ReplicaComponent component : components) {
            if (type.isInstance(component)) {
                return type.cast(component);
            }
        }
        throw new IllegalArgumentException(partition + " has no " + type.getSimpleName());
    }

    public ReplicaRecovery recovery() {
        return recovery;
    }

    /** What the state of this running replica lacks. May be stale. */
    public StateLoss stateLoss() {
        return incomplete.loss();
    }

    /** As {@link PartitionState#acceptLoss}. */
    public void acceptStateLoss(StateLoss compared) {
        group.execute(() -> {
            state.acceptLoss(compared);
            publish();
        });
    }

    /** Whether a write of the state is in flight. */
    public boolean isSaving() {
        return saver.isSaving();
    }

    /** Whether the state has changes that no save has taken yet. Event loop only. */
    public boolean hasUnsavedState() {
        return saver.hasUnsavedChanges();
    }

    PartitionStateSaver producerState() {
        return saver;
    }

    public RaftGroupId group() {
        return group.id();
    }

    public PartitionId partition() {
        return partition;
    }

    public UUID topicId() {
        return log.descriptor().topicId();
    }

    /** The topic's current options for writes. */
    public ProducePolicy producePolicy() {
        return dependencies.producePolicies().apply(group.id());
    }

    /** May be stale. */
    public TieringStatus tiering() {
        return remote.status();
    }

    public ReplicaView view() {
        return view;
    }

    /** Whether the latest locally committed configuration includes this replica. */
    public boolean isMember() {
        return isMember;
    }

    /** See {@link RaftGroup#tryRetire}. */
    public boolean tryRetire() {
        return group.tryRetire();
    }

    /** The Raft index of the last committed entry that the state reflects. May be stale. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Appends a batch and responds once it reaches the requested acks level. */
    public void produce(ProduceWrite write) {
        if (!group.offerWrite(write.batch().queuedBytes(), () -> produces.submit(write))) {
            // Fail in order: an earlier queued write with the resume flag would otherwise clear this failure.
            reject(
                    write.pipeline(),
                    ProducePath.throttled("the broker is overloaded"),
                    write.deadlineNanos(),
                    write.done());
        }
    }

    private @Nullable CompletableFuture<Failure> checkWrite(CheckedBatch batch) {
        for (ReplicaComponent component : components) {
            CompletableFuture<Failure> rejection = component.checkWrite(batch);
            if (rejection != null) {
                return rejection;
            }
        }
        return null;
    }

    /** Queues the failure of a write, so that its pipeline fails only after the preceding writes. */
    public void reject(WritePipeline pipeline, Failure failure, long deadlineNanos, Consumer<ProduceOutcome> done) {
        group.execute(() -> produces.submitFailed(new WriteQueue.Item.Failed(pipeline, failure, deadlineNanos, done)));
    }

    @Override
    public CompletableFuture<Void> writeMarker(TransactionMarker marker) {
        CompletableFuture<Void> committed = new CompletableFuture<>();
        group.execute(() -> produces.submit(marker, committed));
        return committed;
    }

    /** Reports the open transactions, oldest first. Fails unless this replica may serve reads. */
    public void openTransactions(Consumer<List<OpenTransaction>> found, Consumer<Failure> failed) {
        group.execute(() -> reads.openTransactions(found, failed));
    }

    /**
     * Lists the producers with an open transaction, and up to {@code maxIdle} others.
     *
     * @param allowsFollower if false, it fails unless this replica may serve reads
     */
    public CompletableFuture<ProducerListing.Listed> listProducers(int maxIdle, boolean allowsFollower) {
        CompletableFuture<ProducerListing.Listed> listed = new CompletableFuture<>();
        group.execute(() -> reads.listProducers(
                dependencies.states(),
                maxIdle,
                allowsFollower,
                listed::complete,
                failure -> listed.completeExceptionally(failure.toException())));
        return listed;
    }

    /**
     * Aborts an open transaction in this partition alone, and fences its epoch here. This tears a transaction that its
     * coordinator commits, so use it only for one that can no longer commit. Has no effect if it has ended meanwhile.
     *
     * @return as {@link #writeMarker}
     */
    public CompletableFuture<Void> abortTransaction(OpenTransaction transaction) {
        return writeMarker(new TransactionMarker(
                transaction.producerId(), transaction.producerEpoch(), Long.MAX_VALUE, false, true));
    }

    /** Reads committed records without waiting for new ones. */
    public void read(ReadRequest request) {
        group.execute(() -> {
            group.onClientWaiting();
            reads.read(request);
        });
    }

    /** Notifies the waiter when the offset at which reads stop exceeds {@code beyondOffset}. */
    public void awaitCommit(CommitWaiter waiter, long beyondOffset, Isolation isolation) {
        awaitCommit(waiter, beyondOffset, isolation, /* allowsFollower= */ false);
    }

    /** @param allowsFollower also wait on a follower, until that follower may no longer serve reads. */
    public void awaitCommit(CommitWaiter waiter, long beyondOffset, Isolation isolation, boolean allowsFollower) {
        group.execute(() -> {
            group.onClientWaiting();
            reads.awaitCommit(waiter, beyondOffset, isolation, allowsFollower);
        });
    }

    /**
     * Calls {@code passed} once reads here see everything that was acknowledged before this call.
     *
     * @param deadlineNanos on the monotonic clock
     */
    public void awaitBarrier(long deadlineNanos, Runnable passed, Consumer<Failure> failed) {
        group.execute(() -> reads.awaitBarrier(deadlineNanos, passed, failed));
    }

    /** Calls {@code passed} at once if this leader has a lease, and otherwise after a ReadIndex round. */
    public void whenReadable(Runnable passed, Consumer<Failure> failed) {
        group.execute(() -> reads.whenReadable(passed, failed));
    }

    /** Reads the replica on its event loop. */
    @FunctionalInterface
    public interface Inspection<T> {
        T of(ReplicaContext replica) throws FailureException;
    }

    /** Inspects the replica after a {@linkplain #awaitBarrier barrier}. The future completes on the event loop. */
    public <T> CompletableFuture<T> afterBarrier(long deadlineNanos, Inspection<T> inspection) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable passed = () -> {
            try {
                result.complete(inspection.of(context));
            } catch (FailureException e) {
                result.completeExceptionally(e);
            }
        };
        awaitBarrier(deadlineNanos, passed, failure -> result.completeExceptionally(failure.toException()));
        return result;
    }

    /**
     * Transfers leadership to another voter.
     *
     * @param toBroker empty for the most up-to-date voter
     * @param done receives the new term
     */
    public void transferLeadership(OptionalInt toBroker, IntConsumer done, Consumer<Failure> failed) {
        group.execute(() -> LeadershipTransfers.begin(group, leadership, partition, toBroker, done, failed));
    }

    /**
     * Deletes the records before an offset on all replicas.
     *
     * @param beforeOffset -1 for the high watermark
     * @param done receives the resulting log start offset
     */
    public void deleteRecords(long beforeOffset, LongConsumer done, Consumer<Failure> failed) {
        group.execute(() -> deletion.delete(beforeOffset, done, failed));
    }

    /** Reports the log start offset, high watermark and last stable offset. */
    public void bounds(Consumer<OffsetBounds> found, Consumer<Failure> failed) {
        group.execute(() -> reads.bounds(found, failed));
    }

    /**
     * As {@link #bounds}, but fails if this leader has lost its oldest records. An offset reset or a new queue would
     * skip them although another replica may have them, and a lag would omit them.
     */
    public void completeBounds(Consumer<OffsetBounds> found, Consumer<Failure> failed) {
        bounds(
                bounds -> {
                    if (reads.startsLate()) {
                        failed.accept(reads.lacksOldestRecords());
                    } else {
                        found.accept(bounds);
                    }
                },
                failed);
    }

    /**
     * Finds the first record with at least this timestamp.
     *
     * @param onDownload called on any thread whenever the search has to wait for the object store
     */
    public void offsetForTimestamp(
            long timestampMs,
            Isolation isolation,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed,
            Runnable onDownload) {
        group.execute(() -> reads.offsetForTimestamp(timestampMs, isolation, found, failed, onDownload));
    }

    /** Finds the first record with the largest timestamp. */
    public void offsetOfMaxTimestamp(
            Isolation isolation,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed,
            Runnable onDownload) {
        group.execute(() -> reads.offsetOfMaxTimestamp(isolation, found, failed, onDownload));
    }

    /** Reports an offset and its {@linkplain ReadPath#epochAt leader epoch}, or -1 for both. */
    public void offsetOf(LogBoundary boundary, BiConsumer<Long, Integer> found, Consumer<Failure> failed) {
        bounds(
                _ -> {
                    long offset = reads.offsetOf(boundary);
                    found.accept(offset, offset < 0 ? -1 : reads.epochAt(offset));
                },
                failed);
    }

    /** As {@link PartitionLog#deletedOffset}. */
    public long deletedOffset() {
        return Math.min(log.deletedOffset(), log.storedOffset());
    }

    /** As {@link ReadPath#remoteAppendTimeMs}. */
    public void remoteAppendTimeMs(long offset, Consumer<OptionalLong> found) {
        group.execute(() -> found.accept(reads.remoteAppendTimeMs(offset)));
    }

    /** As {@link PartitionLog#releaseBefore}. */
    public void releaseBefore(long offset) {
        log.releaseBefore(offset);
    }

    /**
     * Deletes the local copies of remote segments before a committed local start offset whose entry this replica lacks.
     */
    public void releaseTieredBefore(long localStartOffset) {
        group.execute(() -> remote.releaseLocalBefore(localStartOffset));
    }

    public GroupListener listener() {
        return listener;
    }

    /** Asynchronously saves the state, fails pending requests and stops accepting new ones. */
    void stop() {
        group.execute(() -> {
            // A halt may have interrupted a change of the state.
            if (!leadership.isHalted()) {
                saver.save();
            }
            listener.onHalted("stopped");
        });
    }

    private void publishOpenTransactions() {
        boolean hasOpen = !leadership.isHalted() && state.transactions().openCount() > 0;
        if (hasOpen && !hasOpenTransactions) {
            withOpenTransactions.add(group.id());
        } else if (!hasOpen && hasOpenTransactions) {
            withOpenTransactions.remove(group.id());
        }
        hasOpenTransactions = hasOpen;
    }

    private void restore(SavedState saved) {
        produces.onStateReplaced();
        state.restore(saved);
    }

    /** As a leader, a replica that has lost its oldest files would hide all records before them. */
    private void updateYielding() {
        boolean yields = reads.startsLate();
        for (ReplicaComponent component : components) {
            yields |= component.yieldsLeadership();
        }
        yields &= !leadership.isHalted();
        if (yields != yieldsLeadership) {
            yieldsLeadership = yields;
            log.setYieldsLeadership(yields);
        }
    }

    /** Ends an event. */
    private void publish() {
        for (ReplicaComponent component : components) {
            component.onStateChanged();
        }
        updateYielding();
        publishOpenTransactions();
        appliedIndex = state.appliedIndex();
        updateAbortedMemory();
        view = new ReplicaView(
                leadership.term(),
                leadership.leaderId(),
                leadership.isLeader(),
                reads.startOffset(),
                reads.highWatermark(),
                reads.startsLate());
    }

    private void updateAbortedMemory() {
        state.onCompacted(log.compacted().endOffset());
        abortedMemory.set(
                leadership.isHalted() ? 0 : state.transactions().aborted().sizeBytes());
    }

    /** Exposes the durability of the state to retention. */
    private final class SnapshotFile implements DerivedState {
        @Override
        public long durableIndex() {
            return dependencies.states().durableIndex(group.id());
        }

        @Override
        public void flushSoon() {
            // Saves are periodic, and only saved state can be flushed.
            saver.save();
            dependencies.states().flushSoon(group.id());
        }
    }

    /** An inner class, so that only the Raft host can invoke these callbacks. */
    private final class Listener implements GroupListener {

        @Override
        public void onRoleChanged(RaftStatus status) {
            boolean wasLeader = leadership.isLeader();
            int termBefore = leadership.term();
            leadership.update(status);
            boolean remainsLeader = leadership.isLeader() && wasLeader && termBefore == status.term();
            if (wasLeader && !remainsLeader) {
                endLeadership();
            }
            if (leadership.isLeader() && !remainsLeader) {
                produces.onBecomeLeader();
                components.forEach(ReplicaComponent::onBecomeLeader);
            }
            components.forEach(ReplicaComponent::onRoleChanged);
            publish();
            reads.onRoleChanged();
            dependencies
                    .leadership()
                    .onLeaderChange(
                            group.id(),
                            leadership.term(),
                            leadership.isLeader() ? self.brokerId() : leadership.leaderId(),
                            status.campaignReason());
        }

        @Override
        public void onProposed(long token, long firstIndex, int term) {
            if (ControlPath.owns(token)) {
                control.onProposed(token, firstIndex, term);
            } else {
                produces.onProposed(token, firstIndex, term);
            }
        }

        @Override
        public void onRejected(long token, RejectReason reason) {
            if (ControlPath.owns(token)) {
                control.onRejected(token, reason);
                components.forEach(component -> component.onRejected(token, reason));
            } else {
                produces.onRejected(token, reason);
            }
        }

        @Override
        public void onDurable(long durableIndex) {
            produces.onDurable(durableIndex);
        }

        @Override
        public void onCommitted(List<Entry> entries) {
            long recordBytes = 0;
            for (Entry entry : entries) {
                reads.onCommitted(entry);
                state.apply(entry);
                produces.onCommitted(entry);
                control.onCommitted(entry);
                for (ReplicaComponent component : components) {
                    component.onCommitted(entry);
                }
                if (entry.kind() == EntryKind.CONFIGURATION) {
                    isMember = group.status().isMember();
                }
                recordBytes += EntryFrame.offsetCount(entry) > 0 ? entry.sizeBytes() : 0;
            }
            publish();
            produces.afterCommit();
            reads.afterCommit(recordBytes);
            if (!leadership.isHalted()) {
                saver.onApplied(dependencies.clock().nanos(), settings);
            }
        }

        @Override
        public void onSnapshotInstalled(SnapshotMetadata snapshot) {
            dependencies.branches().mark(RareBranch.PRODUCER_SNAPSHOT_INSTALLED);
            restore(snapshots.takeInstalled());
            saver.onSnapshotInstalled();

            reads.onSnapshotInstalled(snapshot);
            components.forEach(ReplicaComponent::onStateReplaced);
            isMember = group.status().isMember();
            publish();
        }

        @Override
        public GroupSnapshots snapshots() {
            return snapshots;
        }

        @Override
        public void onTick(long nowNanos) {
            // The cleaner frees this memory without a commit, and none may follow while transactions are rejected.
            updateAbortedMemory();
            produces.tick(nowNanos);
            if (reads.skipStalledEntries(nowNanos, produces.acknowledgedIndex()) && control.isIdle()) {
                // A full follower uses its reserve for the records that precede a control entry.
                control.append(EntryKind.NOOP, new byte[0]);
            }
            reads.tick(nowNanos);
            if (leadership.isHalted()) {
                return;
            }
            saver.tick(nowNanos, settings);
            NextTick next = NextTick.NEVER;
            for (ReplicaComponent component : components) {
                next = next.and(component.tick(nowNanos));
            }
            componentsTick = next;
            updateYielding();
        }

        @Override
        public boolean hasWaitingClients() {
            boolean isWaiting = !reads.isIdle();
            for (ReplicaComponent component : components) {
                isWaiting |= component.hasWaitingClients();
            }
            return isWaiting;
        }

        @Override
        public boolean usesSessions() {
            return true;
        }

        @Override
        public NextTick nextTick(long nowNanos) {
            long readNanos = produces.isIdle() ? reads.sleepNanos(nowNanos) : 0;
            if (readNanos == 0) {
                return NextTick.NOW;
            }
            // No event announces the end of every gap at the start of the log, such as the arrival of a compacted
            // prefix.
            long pollNanos = yieldsLeadership ? PartitionSettings.SETTLE_NANOS : Long.MAX_VALUE;
            long delayNanos = Math.min(Math.min(readNanos, pollNanos), saver.nanosToSave(nowNanos, settings));
            return componentsTick.and(new NextTick(delayNanos, reads.isIdle(), /* isPolled= */ false));
        }

        @Override
        public long nanosToTickAfterWrite(long nowNanos) {
            // Waiting writes can time out, and a follower that falls behind sends its waiting readers away.
            if (!produces.isIdle() || (!leadership.isLeader() && !reads.isIdle())) {
                return 0;
            }
            long nanos = saver.nanosToSave(nowNanos, settings);
            for (int i = 0; i < components.size(); i++) {
                nanos = Math.min(nanos, components.get(i).nanosToTickAfterWrite(nowNanos));
            }
            return nanos;
        }

        @Override
        public void onHalted(String reason) {
            leadership.halt();
            endLeadership();
            produces.onHalt();
            saver.onHalt();
            control.onHalt();
            components.forEach(ReplicaComponent::onHalt);
            publish();
            dependencies
                    .leadership()
                    .onLeaderChange(group.id(), leadership.term(), leadership.leaderId(), CampaignReason.UNKNOWN);
        }

        private void endLeadership() {
            produces.onLeadershipLost();
            control.onLeadershipLost();
            components.forEach(ReplicaComponent::onLeadershipLost);
            reads.onLeadershipLost();
        }
    }
}
