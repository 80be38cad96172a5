package dev.balsa.broker.partition;

import dev.balsa.broker.backup.partition.PartitionCapture;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.metadata.TransactionParticipant;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.partition.compaction.CompactionTrigger;
import dev.balsa.broker.partition.compaction.ReplicaCompaction;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.LogBoundary;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.TimestampMatch;
import dev.balsa.broker.partition.produce.AbortedMemory;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProducePath;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.produce.WriteQueue;
import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.ProducerListing;
import dev.balsa.broker.partition.state.PartitionSnapshots;
import dev.balsa.broker.partition.state.PartitionStateSaver;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.partition.retention.ControlPath;
import dev.balsa.broker.partition.retention.RecordDeletion;
import dev.balsa.broker.queue.leader.LostQueueState;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.leader.QueueHost;
import dev.balsa.broker.queue.leader.QueuePath;
import dev.balsa.broker.replication.reassignment.ReassignmentDriver;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.broker.replication.retention.LogRetention;
import dev.balsa.broker.replication.retention.SegmentPin;
import dev.balsa.broker.tiering.RemoteListing;
import dev.balsa.broker.tiering.ReplicaTiering;
import dev.balsa.broker.tiering.TieredReplica;
import dev.balsa.common.error.ErrorReason;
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
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * One replica of a partition. Dispatches Raft events to the produce and read paths so that a producer can read its
 * records as soon as their commit is acknowledged. Public methods are thread-safe; everything else runs on the group's
 * event loop.
 */
public final class PartitionReplica implements TransactionParticipant {
    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionId partition;
    private final PartitionDependencies dependencies;
    private final ReplicaId self;
    private final PartitionLeadership leadership;
    private final CommittedProducers producers;
    private final AbortedMemory.Share abortedMemory;
    private final Set<RaftGroupId> withOpenTransactions;
    private final ProducePath produces;
    private final ReadPath reads;
    private final PartitionStateSaver saver;
    private final ReassignmentDriver reassignment;
    private final ControlPath control;
    private final QueuePath queues;
    private final LostQueueState lostQueues;
    private final RecordDeletion deletion;
    private final LogRetention retention;
    private final SegmentPin pin;
    private final ReplicaTiering tiering;
    private final ReplicaCompaction compaction;
    private final PartitionSnapshots snapshots;
    private final ReplicaRecovery recovery;
    private final Listener listener = new Listener();

    private final PartitionSettings settings;
    private boolean hasOpenTransactions;
    private volatile boolean isMember;
    private volatile long appliedIndex;

    private volatile ReplicaView view = ReplicaView.INITIAL;

    PartitionReplica(
            RaftGroup group,
            PartitionLog log,
            PartitionSettings settings,
            PartitionDependencies dependencies,
            PartitionStateStore.Saved saved,
            PartitionBudgets budgets,
            Set<RaftGroupId> withOpenTransactions) {
        GroupDescriptor descriptor = log.descriptor();
        this.group = group;
        this.log = log;
        this.partition = new PartitionId(descriptor.topic(), descriptor.partition());
        this.dependencies = dependencies;
        this.self = descriptor.self();
        this.isMember = group.status().configuration().isMember(self);
        this.settings = settings;
        this.leadership = new PartitionLeadership(partition);
        this.producers = new CommittedProducers(
                settings.producerExpiryMs(),
                saved,
                key -> dependencies.producerStates().find(group.id(), key));
        this.appliedIndex = saved.appliedIndex();
        this.abortedMemory = budgets.aborted().new Share();
        this.withOpenTransactions = withOpenTransactions;
        this.reads = new ReadPath(
                group, log, partition, leadership, producers, settings, dependencies.clock(), dependencies.coldReads());
        this.produces = new ProducePath(
                group,
                leadership,
                producers,
                settings,
                dependencies.clock(),
                reads::startOffset,
                reads::highWatermark,
                (deadlineNanos, found, failed) ->
                        reads.awaitBarrier(deadlineNanos, () -> found.accept(reads.highWatermark()), failed),
                budgets,
                abortedMemory,
                dependencies.branches());
        this.saver = new PartitionStateSaver(
                group.id(), producers, dependencies.producerStates(), budgets.producers(), group::execute);
        this.reassignment =
                new ReassignmentDriver(group, dependencies.targetAssignments().apply(group.id()));
        this.control = new ControlPath(group, leadership);
        QueueHost queueHost = new QueueHost(
                group,
                descriptor.topicId(),
                partition,
                leadership,
                reads,
                producers::hasQueues,
                producers::queues,
                dependencies.clock(),
                dependencies.coldReads().general(),
                dependencies.retention(),
                dependencies.queues(),
                dependencies.branches());
        this.lostQueues = new LostQueueState(queueHost, producers, log);
        this.queues = new QueuePath(queueHost, lostQueues);
        this.deletion = new RecordDeletion(reads, control);
        this.tiering = new ReplicaTiering(
                new TieredReplica(
                        group,
                        log,
                        producers,
                        control,
                        reads::startOffset,
                        reads::startsLate,
                        dependencies.retention(),
                        dependencies.uploads(),
                        dependencies.clock()),
                new StoredState());
        CompactionTrigger trigger = new CompactionTrigger(group, log, producers);
        this.retention = new LogRetention(
                group,
                log,
                control,
                dependencies.retention(),
                (policy, hasExcessQueueState, time) -> tiering.allowsCompaction()
                        ? trigger.plan(policy, hasExcessQueueState, time)
                        : LogRetention.Compaction.Plan.NOTHING,
                tiering);
        this.compaction = new ReplicaCompaction(
                group,
                log,
                producers,
                dependencies.cleaner(),
                dependencies.retention().policies().apply(group.id()));
        this.pin = new SegmentPin(
                group, log, new StoredState(), dependencies.retention().settings());
        this.snapshots = new PartitionSnapshots(group.id(), producers, dependencies.producerStates(), saver, compaction);
        this.recovery = new ReplicaRecovery(group, log, producers, saver, state -> {
            compaction.abandonFetch();
            produces.onSnapshotInstalled(state);
            tiering.onStateReplaced();
            publish();
        });
    }

    public PartitionQueues queues() {
        return queues;
    }

    public ReplicaRecovery recovery() {
        return recovery;
    }

    /** Whether a write of the producer state is in flight. */
    public boolean isSaving() {
        return saver.isSaving();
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
        return tiering.status();
    }

    public ReplicaView view() {
        return view;
    }

    /** Whether the latest locally committed configuration includes this replica. */
    public boolean isMember() {
        return isMember;
    }

    /** The Raft index of the last committed entry that the producer state reflects. May be stale. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Appends a batch and responds once it reaches the requested acks level. */
    public void produce(ProduceWrite write) {
        if (!group.offer(write.batch().queuedBytes(), () -> produces.submit(write))) {
            // Fail in order: an earlier queued write with the resume flag would otherwise clear this failure.
            reject(
                    write.pipeline(),
                    ProducePath.throttled("the broker is overloaded"),
                    write.deadlineNanos(),
                    write.done());
        }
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
                dependencies.producerStates(),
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

    /** Tells whether a backup has to {@link #captureQueues}, after a {@linkplain #awaitBarrier barrier}. */
    public CompletableFuture<Boolean> hasQueueState(long deadlineNanos) {
        return afterBarrier(deadlineNanos, () -> producers.hasQueues() || producers.queuesLostOffset() > 0);
    }

    /** Captures the queues after a {@linkplain #awaitBarrier barrier}. Fails if this replica has lost them. */
    public CompletableFuture<SavedQueues> captureQueues(long deadlineNanos) {
        return afterBarrier(deadlineNanos, producers::captureQueues).thenCompose(saved -> {
            String problem = lostQueues.problem();
            return problem.isEmpty()
                    ? CompletableFuture.completedFuture(saved)
                    : CompletableFuture.failedFuture(
                            Failure.of(ErrorReason.NO_LEADER, problem).toException());
        });
    }

    private <T> CompletableFuture<T> afterBarrier(long deadlineNanos, Supplier<T> read) {
        CompletableFuture<T> result = new CompletableFuture<>();
        awaitBarrier(
                deadlineNanos,
                () -> result.complete(read.get()),
                failure -> result.completeExceptionally(failure.toException()));
        return result;
    }

    /**
     * Captures the partition after a {@linkplain #awaitBarrier barrier}.
     *
     * @param isTiered as {@link PartitionCapture#of}
     */
    public CompletableFuture<PartitionCapture> capture(SavedQueues queues, boolean isTiered, long deadlineNanos) {
        CompletableFuture<PartitionCapture> captured = new CompletableFuture<>();
        Runnable capture = () -> {
            try {
                captured.complete(PartitionCapture.of(log, producers, leadership.term(), reads, queues, isTiered));
            } catch (FailureException e) {
                captured.completeExceptionally(e);
            }
        };
        awaitBarrier(deadlineNanos, capture, failure -> captured.completeExceptionally(failure.toException()));
        return captured;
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
        CleanupPolicy cleanup = producePolicy().cleanup();
        if (cleanup.compacts() && !cleanup.deletes()) {
            failed.accept(Failure.of(
                    ErrorReason.POLICY_VIOLATION,
                    "records of " + partition
                            + " cannot be deleted by offset, because its cleanup.policy is compact; write"
                            + " tombstones, or set cleanup.policy=compact,delete"));
            return;
        }
        group.execute(() -> deletion.delete(beforeOffset, done, failed));
    }

    /** Reports the log start offset, high watermark and last stable offset. */
    public void bounds(Consumer<OffsetBounds> found, Consumer<Failure> failed) {
        group.execute(() -> reads.bounds(found, failed));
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

    /**
     * Describes a missing or corrupt object that a read in this term has met. Empty once its offset has been read or
     * deleted. Also describes a replica that no longer knows its objects.
     */
    public String corruptObject() {
        return tiering.lostState().orElseGet(() -> reads.corruptObject(view.logStartOffset()));
    }

    /** As {@link ReadPath#failingRemoteRead}. */
    public String failingRemoteRead() {
        return reads.failingRemoteRead(view.logStartOffset());
    }

    /** The tiered segments as of {@link #appliedIndex}. Event loop only. */
    public RemoteSegments remoteSegments() {
        return producers.remote();
    }

    /** As {@link ReplicaTiering#listing}. Never completes if the replica stops first. */
    public CompletableFuture<Optional<RemoteListing>> listRemoteSegments() {
        return CompletableFuture.supplyAsync(tiering::listing, group::execute);
    }

    /** As {@link ReplicaTiering#replace}. */
    public void replaceRemoteSegment(long nextOffset) {
        group.execute(() -> tiering.replace(nextOffset));
    }

    /** As {@link LostQueueState#problem}. */
    public String lostQueueState() {
        return lostQueues.problem();
    }

    /** As {@link PartitionLog#releaseBefore}. */
    public void releaseBefore(long offset) {
        log.releaseBefore(offset);
    }

    /**
     * Deletes the local copies of remote segments before a committed local start offset whose entry this replica lacks.
     */
    public void releaseTieredBefore(long localStartOffset) {
        group.execute(() -> tiering.onLocalStartReported(localStartOffset));
    }

    public GroupListener listener() {
        return listener;
    }

    /** Asynchronously saves the producer state, fails pending requests and stops accepting new ones. */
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
        boolean hasOpen = !leadership.isHalted() && producers.transactions().openCount() > 0;
        if (hasOpen && !hasOpenTransactions) {
            withOpenTransactions.add(group.id());
        } else if (!hasOpen && hasOpenTransactions) {
            withOpenTransactions.remove(group.id());
        }
        hasOpenTransactions = hasOpen;
    }

    private void publish() {
        compaction.update();
        queues.onStateChanged();
        publishOpenTransactions();
        appliedIndex = producers.appliedIndex();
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
        producers.onCompacted(log.compacted().endOffset());
        abortedMemory.set(
                leadership.isHalted() ? 0 : producers.transactions().aborted().sizeBytes());
    }

    /** Exposes the durability of the producer state to retention. */
    private final class StoredState implements DerivedState {
        @Override
        public long durableIndex() {
            return dependencies.producerStates().durableIndex(group.id());
        }

        @Override
        public void flushSoon() {
            // Saves are periodic, and only saved state can be flushed.
            saver.save();
            dependencies.producerStates().flushSoon(group.id());
        }
    }

    /** An inner class, so that only the Raft host can invoke these callbacks. */
    private final class Listener implements GroupListener {
        /**
         * Exceeds the poll intervals of reassignment, retention and pinning. They are settled only after a tick in
         * which all of them were due, which more frequent ticks can put off forever.
         */
        private static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_100);
        /** The interval between the ticks of an idle group that is awake. */
        private static final long IDLE_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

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
                retention.onBecomeLeader();
            }
            publish();
            compaction.onMembersChanged();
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
            if (token == QueuePath.TOKEN) {
                queues.onRejected(reason);
            } else if (ControlPath.owns(token)) {
                control.onRejected(token, reason);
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
                produces.onCommitted(entry);
                control.onCommitted(entry);
                queues.onCommitted(entry);
                if (entry.kind() == EntryKind.CONFIGURATION) {
                    compaction.onMembersChanged();
                    isMember = group.status().configuration().isMember(self);
                }
                recordBytes += EntryFrame.recordCount(entry) > 0 ? entry.sizeBytes() : 0;
            }
            if (leadership.isLeaderIn(entries.getLast().term())) {
                compaction.requireLogCoversPrefix(reads.highWatermark());
            }
            publish();
            produces.afterCommit();
            reads.afterCommit(recordBytes);
            if (!leadership.isHalted()) {
                saver.onApplied(settings);
                tiering.onApplied(leadership.isLeaderIn(entries.getLast().term()));
            }
        }

        @Override
        public void onSnapshotInstalled(SnapshotMetadata snapshot) {
            dependencies.branches().mark(RareBranch.PRODUCER_SNAPSHOT_INSTALLED);
            produces.onSnapshotInstalled(snapshots.takeInstalled());
            saver.onSnapshotInstalled();
            tiering.onStateReplaced();
            reads.onSnapshotInstalled(snapshot);
            compaction.onMembersChanged();
            isMember = group.status().configuration().isMember(self);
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
            queues.tick();
            if (!leadership.isHalted()) {
                saver.tick(nowNanos, settings);
                reassignment.tick(nowNanos);
                retention.tick(nowNanos);
                tiering.tick(nowNanos);
                pin.tick(nowNanos);
            }
        }

        @Override
        public boolean hasWaitingClients() {
            return !reads.isIdle() || queues.hasWaitingClients();
        }

        @Override
        public boolean mayQuiesce() {
            return true;
        }

        @Override
        public NextTick nextTick(long nowNanos) {
            long readNanos = produces.isIdle() ? reads.sleepNanos(nowNanos) : 0;
            if (readNanos == 0) {
                return NextTick.NOW;
            }
            boolean isSettled =
                    reassignment.isSettled() && retention.isSettled() && pin.isSettled() && tiering.isSettled();
            long pollNanos = Math.min(
                    Math.min(retention.sleepNanos(nowNanos), tiering.sleepNanos()),
                    isSettled ? Long.MAX_VALUE : SETTLE_NANOS);
            // The cleaner makes segments and aborted ranges obsolete without an event.
            boolean isPolled =
                    saver.hasUnsavedChanges() || producers.compaction().isCompacted();
            long queueNanos = queues.sleepNanos();
            return new NextTick(
                    Math.min(Math.min(readNanos, queueNanos), pollNanos),
                    reads.isIdle() && queueNanos > IDLE_TICK_NANOS,
                    isPolled);
        }

        @Override
        public void onHalted(String reason) {
            leadership.halt();
            endLeadership();
            produces.onHalt();
            saver.onHalt();
            control.onHalt();
            compaction.onHalt();
            tiering.onHalt();
            publish();
            dependencies
                    .leadership()
                    .onLeaderChange(group.id(), leadership.term(), leadership.leaderId(), CampaignReason.UNKNOWN);
        }

        private void endLeadership() {
            produces.onLeadershipLost();
            control.onLeadershipLost();
            queues.onLeadershipLost();
            tiering.onLeadershipLost();
            reads.onLeadershipLost();
        }
    }
}
