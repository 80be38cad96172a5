package dev.balsa.broker.partition.produce;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.ProducerBudget;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues, deduplicates, proposes and acknowledges a partition's writes in arrival order. Only one proposal awaits
 * Raft's acceptance at a time, and it is accepted or rejected as a whole, so no sequence check can depend on a rejected
 * batch. Transaction markers take the same path, but overtake the queued batches. Event loop only.
 */
public final class ProducePath {
    private static final int TAIL_READ_BYTES = 1 << 20;
    private static final long THROTTLE_RETRY_MS = 50;
    private static final long DISK_FULL_RETRY_MS = 500;

    private record Accepted(ProduceWrite write, @Nullable TailBatch tail) {}

    private record Retry(ProduceWrite write, TailBatch original) {}

    /** Has either batches or markers, since a full disk rejects only batches. */
    private record Proposal(
            long token, List<Accepted> accepted, List<Retry> retries, List<PendingMarkers.Request> markers) {
        int size() {
            return accepted.size() + markers.size();
        }
    }

    private final RaftGroup group;
    private final PartitionLeadership leadership;
    private final ProducerDeduplicator deduplicator;
    private final TransactionGate gate;
    private final WriteCheck check;
    private final PartitionState state;
    private final PendingProduces pending;
    private final DeferredRejections rejections;
    private final LongSupplier highWatermark;
    private final UncommittedBytes brokerBudget;
    private final ProducerBudget producerBudget;
    private final MonotonicClock clock;
    private final RareBranches branches;
    private final Supplier<Failure> lost;
    private final WriteQueue queue = new WriteQueue();
    private final PendingMarkers markers = new PendingMarkers();

    private final PartitionSettings settings;
    private long lastToken;
    private @Nullable Proposal inFlight;
    private boolean flushing;
    private boolean flushRequested;
    private boolean tailLoaded;
    /** Whether held writes may be able to proceed. */
    private boolean recheckHeld;

    public ProducePath(
            RaftGroup group,
            PartitionLeadership leadership,
            PartitionState state,
            PartitionSettings settings,
            MonotonicClock clock,
            LongSupplier logStartOffset,
            LongSupplier highWatermark,
            CommittedEnd committedEnd,
            PartitionBudgets budgets,
            AbortedMemory.Share abortedMemory,
            WriteCheck check,
            RareBranches branches) {
        this.check = check;
        this.brokerBudget = budgets.uncommitted();
        this.producerBudget = budgets.producers();
        this.group = group;
        this.leadership = leadership;
        this.state = state;
        this.deduplicator = new ProducerDeduplicator(state.producers());
        this.gate = new TransactionGate(
                state.producers(),
                settings.maxOpenTransactions(),
                abortedMemory,
                group::execute,
                this::requestRecheck,
                branches);
        this.pending = new PendingProduces(logStartOffset, brokerBudget);
        this.rejections = new DeferredRejections(committedEnd, deduplicator);
        this.highWatermark = highWatermark;
        this.clock = clock;
        this.branches = branches;
        this.lost = leadership::lost;
        this.settings = settings;
    }

    public void submit(ProduceWrite write) {
        // Held writes leave half of the queue to those that need no transaction coordinator.
        boolean holdsTooMuch = write.batch().isTransactional() && queue.heldBytes() > settings.maxQueuedBytes() / 2;
        if (holdsTooMuch || queue.sizeBytes() + write.batch().queuedBytes() > settings.maxQueuedBytes()) {
            submitFailed(new WriteQueue.Item.Failed(
                    write.pipeline(),
                    throttled("this partition's write queue is full"),
                    write.deadlineNanos(),
                    write.done()));
            return;
        }
        queue.add(write);
        requestFlush();
    }

    /** Queues a write that has already failed, to keep responses in order. */
    public void submitFailed(WriteQueue.Item.Failed failed) {
        queue.addFailed(failed);
        requestFlush();
    }

    /** Appends a marker, and completes the future once it is committed. */
    public void submit(TransactionMarker marker, CompletableFuture<Void> committed) {
        markers.add(new PendingMarkers.Request(marker, committed));
        requestFlush();
    }

    // Raft callbacks

    public void onBecomeLeader() {
        if (group.status().lastIndex() < state.appliedIndex()) {
            // Committed entries are missing. Continuing would mistake new entries for applied ones and allow
            // duplicates.
            throw new IllegalStateException("producer state is at index " + state.appliedIndex()
                    + ", but the log ends at " + group.status().lastIndex());
        }
        tailLoaded = false;
        loadTail();
        requestFlush();
    }

    public void onStateReplaced() {
        tailLoaded = false;
        dropTail();
    }

    public void onLeadershipLost() {
        tailLoaded = false;
        dropTail();
        pending.failAll(leadership.lost());
        markers.failUncommitted(leadership.lost());
        requestRecheck();
    }

    /** Fails the in-flight proposal, because a halted Raft group delivers no further callbacks. */
    public void onHalt() {
        Proposal last = inFlight;
        inFlight = null;
        if (last != null) {
            rejectAll(last, leadership.lost());
        }
        requestFlush();
    }

    public void onProposed(long token, long firstIndex, int term) {
        Proposal proposal = takeInFlight(token);
        if (proposal == null) {
            return;
        }
        List<Entry> entries =
                leadership.isLeaderIn(term) ? inMemory(firstIndex, firstIndex + proposal.size() - 1) : List.of();
        if (entries.size() != proposal.size() || entries.getLast().term() != term) {
            // Leadership was lost after the append: the entries may be truncated or may still commit.
            dropTail();
            rejectAll(proposal, leadership.lost());
            return;
        }
        gate.onProposalDecided();
        for (int i = 0; i < proposal.markers().size(); i++) {
            gate.onMarker(proposal.markers().get(i).marker(), entries.get(i));
            markers.onAppended(proposal.markers().get(i), entries.get(i));
            recheckHeld = true;
        }
        for (int i = 0; i < proposal.accepted().size(); i++) {
            BatchLocation location = BatchLocation.of(entries.get(i));
            Accepted accepted = proposal.accepted().get(i);
            if (accepted.tail() != null) {
                accepted.tail()
                        .write(location.baseOffset(), location.appendTimeMs(), location.index(), location.term());
                state.producers()
                        .owners()
                        .onAppended(location.index(), accepted.write().owner());
            }
            CheckedBatch batch = accepted.write().batch();
            if (batch.isTransactional()) {
                gate.onBatch(batch.producerId(), (short) batch.producerEpoch(), location);
            }
            pending.onAppended(location, accepted.write());
        }
        pending.updateBudget();
        deduplicator.onProposalsAccepted();
        proposal.retries().forEach(this::awaitOriginal);
        requestFlush();
    }

    public void onRejected(long token, RejectReason reason) {
        Proposal proposal = takeInFlight(token);
        if (proposal == null) {
            return;
        }
        deduplicator.onProposalsRejected();
        gate.onProposalDecided();
        recheckHeld = true;
        Failure failure = switch (reason) {
            case NOT_LEADER -> leadership.isLeader() ? leadership.notYetReady() : leadership.notLeader();
            case OVERLOADED -> throttled("this partition has too much uncommitted data");
            case TRANSFERRING -> leadership.notYetReady();
            case DISK_FULL -> diskFull();
            case HALTED -> leadership.notLeader();
        };
        rejectAll(proposal, failure);
    }

    public void onDurable(long durableIndex) {
        if (leadership.isLeader()) {
            pending.onDurable(durableIndex);
        }
    }

    public void onCommitted(Entry entry) {
        RecordBatch batch = WrittenBatch.idempotentBatch(entry);
        TransactionMarker marker = MarkerPayload.decode(entry);
        long logStartOffset = ControlPayload.logStart(entry);
        if (batch != null) {
            deduplicator.onCommitted(batch.producerId(), entry.index());
            if (batch.isTransactional()) {
                gate.onCommitted(batch.producerId(), entry.index());
            }
        } else if (marker != null) {
            gate.onCommitted(marker.producerId(), entry.index());
        } else if (logStartOffset > 0 && state.transactions().stableOffset(logStartOffset) < logStartOffset) {
            branches.mark(RareBranch.OPEN_TRANSACTION_TRIMMED);
        }
        pending.onCommitted(entry.index(), entry.term(), lost);
        markers.onCommitted(entry, lost);
    }

    /** Called after each batch of committed entries. */
    public void afterCommit() {
        pending.updateBudget();
        loadTail();
        requestFlush();
    }

    /** Returns the last entry that this leader acknowledged before its commit, or 0. */
    public long acknowledgedIndex() {
        return pending.acknowledgedIndex();
    }

    public void tick(long nowNanos) {
        pending.expire(nowNanos);
        queue.expire(nowNanos, ProducePath::queueTimeout, ProducePath::heldTimeout);
        loadTail();
        requestFlush();
    }

    public boolean isIdle() {
        return pending.isEmpty() && queue.isEmpty() && markers.isEmpty() && (tailLoaded || !leadership.isLeader());
    }

    // Proposing

    private void requestRecheck() {
        recheckHeld = true;
        requestFlush();
    }

    private boolean hasWork() {
        return queue.peek() != null || markers.hasQueued() || (recheckHeld && !queue.isEmpty());
    }

    /** Defers the proposal to a later task, so that writes arriving together are batched. */
    private void requestFlush() {
        if (!flushRequested && hasWork()) {
            flushRequested = true;
            group.executeWrite(() -> {
                flushRequested = false;
                flush();
            });
        }
    }

    private void flush() {
        if (flushing) {
            return;
        }
        flushing = true;
        if (inFlight == null && markers.hasQueued()) {
            proposeMarkers(markers.takeQueued());
        }
        if (inFlight == null && recheckHeld) {
            recheckHeld = false;
            queue.releaseHeld();
        }
        while (inFlight == null && queue.peek() != null && flushOnce()) {}
        rejections.confirm();
        flushing = false;
    }

    private void proposeMarkers(List<PendingMarkers.Request> requests) {
        if (!leadership.isLeader()) {
            requests.forEach(request -> request.fail(leadership.notLeader()));
            return;
        }
        lastToken++;
        inFlight = new Proposal(lastToken, List.of(), List.of(), requests);
        group.propose(
                lastToken,
                requests.stream()
                        .map(request ->
                                new ControlProposal(ControlKinds.MARKER, MarkerPayload.encode(request.marker())))
                        .toList());
    }

    /** @return whether it made progress */
    private boolean flushOnce() {
        List<Accepted> accepted = new ArrayList<>();
        List<Retry> retries = new ArrayList<>();
        long proposalBytes = 0;
        long proposalOffsets = 0;
        boolean progress = false;
        for (WriteQueue.Item head = queue.peek(); head != null; head = queue.peek()) {
            TransactionGate.Decision admission = admit(head);
            if (admission instanceof TransactionGate.Decision.Wait) {
                queue.hold();
                continue;
            }
            switch (head) {
                case WriteQueue.Item.Failed failed -> failed.complete();
                case WriteQueue.Item.Write(ProduceWrite write) -> {
                    if (admission instanceof TransactionGate.Decision.Reject(Failure failure)) {
                        PendingProduces.reject(write, failure);
                    } else if (hasCapacity(proposalBytes, write.batch().sizeBytes())) {
                        write.pipeline().resume();
                        CompletableFuture<Failure> rejection = check.checkWrite(write.batch());
                        if (rejection != null) {
                            DeferredRejections.rejectWhenKnown(write, rejection);
                        } else if (isMismatch(write, proposalOffsets)) {
                            rejections.addMismatch(write);
                        } else if (decide(write, accepted, retries)) {
                            proposalBytes += write.batch().sizeBytes();
                            proposalOffsets += write.batch().offsetCount();
                        }
                    } else {
                        propose(accepted, retries);
                        return progress;
                    }
                }
            }
            queue.remove();
            progress = true;
        }
        propose(accepted, retries);
        return progress;
    }

    private TransactionGate.Decision admit(WriteQueue.Item item) {
        boolean isBehindHeld = queue.isBehindHeld(item);
        if (!(item instanceof WriteQueue.Item.Write(ProduceWrite write))) {
            return isBehindHeld ? TransactionGate.WAIT : TransactionGate.PASS;
        }
        Failure rejection = isBehindHeld ? null : validate(write);
        if (rejection != null) {
            return new TransactionGate.Decision.Reject(rejection);
        }
        return isBehindHeld ? TransactionGate.WAIT : gate.decide(write);
    }

    /** A retry is exempt from its condition, since the original has moved the end. */
    private boolean isMismatch(ProduceWrite write, long proposalOffsets) {
        return write.expectedEndOffset().isPresent()
                && write.expectedEndOffset().getAsLong() != logEndOffset().orElseThrow() + proposalOffsets
                && deduplicator.isNew(write);
    }

    /** Returns null unless the write's producer is new to the partition, and the broker has no room for it. */
    private @Nullable Failure admitProducer(ProduceWrite write) {
        return producerBudget.concerns(write.owner())
                        && deduplicator.isUnknown(write.batch().producerId())
                ? producerBudget.admit(write.owner(), write.batch().isTransactional())
                : null;
    }

    /** @return whether the batch was accepted for the log */
    private boolean decide(ProduceWrite write, List<Accepted> accepted, List<Retry> retries) {
        if (!write.batch().isIdempotent()) {
            accepted.add(new Accepted(completeIfNoAcks(write), null));
            return true;
        }
        switch (deduplicator.decide(write)) {
            case ProducerDeduplicator.Decision.Append() -> {
                Failure noRoom = admitProducer(write);
                if (noRoom != null) {
                    PendingProduces.reject(write, noRoom);
                    return false;
                }
                gate.propose(write);
                accepted.add(new Accepted(completeIfNoAcks(write), deduplicator.propose(write.batch())));
                return true;
            }
            case ProducerDeduplicator.Decision.DuplicateOfCommitted(WrittenBatch original) -> {
                if (original.term() < leadership.term()) {
                    branches.mark(RareBranch.DUPLICATE_OF_EARLIER_TERM);
                }
                if (!DeferredRejections.rejectIfNoRetry(write, original)) {
                    pending.onCommittedDuplicate(BatchLocation.of(original), completeIfNoAcks(write));
                }
            }
            case ProducerDeduplicator.Decision.DuplicateOfTail(TailBatch original) ->
                retries.add(new Retry(completeIfNoAcks(write), original));
            case ProducerDeduplicator.Decision.Reject(Failure failure) -> {
                if (failure.reason() == ErrorReason.UNKNOWN_PRODUCER) {
                    branches.mark(RareBranch.UNKNOWN_PRODUCER_REJECTED);
                }
                if (failure.definitelyNotWritten()) {
                    rejections.addSequenceGap(write, failure);
                } else {
                    // A fenced epoch or an old sequence is just as outdated for a newer leader.
                    PendingProduces.reject(write, failure);
                }
            }
        }
        return false;
    }

    /** Completes an {@code acks=0} write immediately and detaches its callback. */
    private ProduceWrite completeIfNoAcks(ProduceWrite write) {
        if (write.acks() != Acks.NONE) {
            return write;
        }
        Callbacks.complete(
                write.done(),
                new ProduceOutcome.Appended(
                        -1, -1, -1, TimestampType.CREATE_TIME, leadership.term(), 0, Acks.NONE, false));
        return withoutCallback(write);
    }

    private void propose(List<Accepted> accepted, List<Retry> retries) {
        if (accepted.isEmpty()) {
            retries.forEach(this::awaitOriginal);
            return;
        }
        lastToken++;
        inFlight = new Proposal(lastToken, accepted, retries, List.of());
        group.propose(
                lastToken,
                accepted.stream()
                        .map(each -> new BatchProposal(each.write().batch()))
                        .toList());
    }

    private void awaitOriginal(Retry retry) {
        WrittenBatch original = retry.original().written();
        if (original == null) {
            throw new IllegalStateException("a batch of an accepted proposal has no log position");
        }
        if (retry.write().acks() != Acks.NONE && !DeferredRejections.rejectIfNoRetry(retry.write(), original)) {
            pending.onDuplicate(BatchLocation.of(original), retry.write());
        }
    }

    private void rejectAll(Proposal proposal, Failure failure) {
        proposal.accepted().forEach(accepted -> PendingProduces.reject(accepted.write(), failure));
        proposal.retries().forEach(retry -> PendingProduces.reject(retry.write(), failure));
        proposal.markers().forEach(request -> request.fail(failure));
        requestFlush();
    }

    private @Nullable Proposal takeInFlight(long token) {
        Proposal proposal = inFlight;
        if (proposal == null || proposal.token() != token) {
            return null;
        }
        inFlight = null;
        return proposal;
    }

    // Validation

    private @Nullable Failure validate(ProduceWrite write) {
        if (write.pipeline().isFailed() && !write.resume()) {
            return WritePipeline.rejection();
        }
        if (!leadership.isLeader()) {
            return leadership.notLeader();
        }
        if (clock.nanos() - write.deadlineNanos() >= 0) {
            return queueTimeout();
        }
        if (write.leaderEpoch() != 0 && write.leaderEpoch() != leadership.term()) {
            return leadership.staleEpoch(write.leaderEpoch());
        }
        if (write.batch().isIdempotent() && !tailLoaded) {
            return leadership.notYetReady();
        }
        if (write.expectedEndOffset().isPresent() && logEndOffset().isEmpty()) {
            return leadership.notYetReady();
        }
        return null;
    }

    private boolean hasCapacity(long proposalBytes, int sizeBytes) {
        boolean inProposal = proposalBytes == 0 || proposalBytes + sizeBytes <= settings.maxProposalBytes();
        long uncommitted = pending.uncommittedBytes() + proposalBytes;
        return inProposal
                && (uncommitted == 0 || uncommitted + sizeBytes <= settings.maxUncommittedBytes())
                && brokerBudget.hasCapacity(uncommitted, sizeBytes);
    }

    private static ProduceWrite withoutCallback(ProduceWrite write) {
        return new ProduceWrite(
                write.batch(),
                write.acks(),
                write.leaderEpoch(),
                write.deadlineNanos(),
                write.pipeline(),
                write.resume(),
                write.acceptsUnknownProducer(),
                write.expectedEndOffset(),
                write.registration(),
                write.owner(),
                outcome -> {});
    }

    private static Failure queueTimeout() {
        return throttled("the batch timed out in the write queue");
    }

    private static Failure heldTimeout() {
        return throttled(
                "the batch timed out waiting for the transaction coordinator to register this partition or to end the producer's previous transaction");
    }

    private static Failure diskFull() {
        return Failure.of(
                        ErrorReason.DISK_FULL,
                        "the disks of this partition's brokers are full; nothing was written, try again when there is space")
                .withRetryAfterMs(DISK_FULL_RETRY_MS);
    }

    public static Failure throttled(String reason) {
        return Failure.of(ErrorReason.THROTTLED, reason + "; nothing was written, try again shortly")
                .withRetryAfterMs(THROTTLE_RETRY_MS);
    }

    // Log access

    /**
     * Rebuilds a new leader's uncommitted producer state from the unapplied entries. While the log is still being
     * replayed after a restart, they may not all be in memory; a later call then retries.
     */
    private void loadTail() {
        if (tailLoaded || !leadership.isLeader() || inFlight != null) {
            return;
        }
        long lastIndex = group.status().lastIndex();
        List<Entry> entries = inMemory(state.appliedIndex() + 1, lastIndex);
        if (state.appliedIndex() + entries.size() < lastIndex) {
            return;
        }
        dropTail();
        for (Entry entry : entries) {
            RecordBatch batch = WrittenBatch.idempotentBatch(entry);
            if (batch != null) {
                branches.mark(RareBranch.UNCOMMITTED_BATCH_INHERITED);
                deduplicator.addInherited(batch.producerId(), batch.producerEpoch(), WrittenBatch.of(entry, batch));
                if (batch.isTransactional()) {
                    gate.onBatch(batch.producerId(), batch.producerEpoch(), BatchLocation.of(entry));
                }
            }
            TransactionMarker marker = MarkerPayload.decode(entry);
            if (marker != null) {
                gate.onMarker(marker, entry);
            }
        }
        tailLoaded = true;
    }

    /** The offset after the last entry, committed or not. Empty while that entry awaits replay from a segment. */
    private OptionalLong logEndOffset() {
        long lastIndex = group.status().lastIndex();
        List<Entry> last = inMemory(lastIndex, lastIndex);
        if (!last.isEmpty()) {
            return OptionalLong.of(EntryFrame.nextOffset(last.getFirst()));
        }
        return state.appliedIndex() == lastIndex ? OptionalLong.of(highWatermark.getAsLong()) : OptionalLong.empty();
    }

    private void dropTail() {
        deduplicator.dropTail();
        gate.dropTail();
        state.producers().owners().dropTail();
    }

    private List<Entry> inMemory(long fromIndex, long toIndex) {
        List<Entry> found = new ArrayList<>();
        long next = fromIndex;
        while (next <= toIndex) {
            List<Entry> part = group.inMemory(next, toIndex, TAIL_READ_BYTES);
            if (part.isEmpty()) {
                break;
            }
            found.addAll(part);
            next = part.getLast().index() + 1;
        }
        return found;
    }
}
