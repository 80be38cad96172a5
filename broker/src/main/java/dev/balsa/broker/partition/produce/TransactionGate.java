package dev.balsa.broker.partition.produce;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.CommittedTransactions;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.TransactionState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Decides whether an idempotent batch may be appended, as far as transactions are concerned. A transaction opens only
 * once the coordinator has registered the partition and before its marker arrives, so none stays open for ever
 * (KIP-890). Like {@link ProducerDeduplicator}, it sees the committed state plus the uncommitted log tail. Event loop
 * only.
 */
final class TransactionGate {

    /** The result of a check. */
    sealed interface Decision {
        record Pass() implements Decision {}

        /** The registration or the marker of the previous transaction is outstanding. */
        record Wait() implements Decision {}

        record Reject(Failure failure) implements Decision {}
    }

    static final Decision PASS = new Decision.Pass();
    static final Decision WAIT = new Decision.Wait();

    private final CommittedProducers producers;
    private final int maxOpen;
    private final OpenTransactionShares shares = new OpenTransactionShares();
    private final AbortedMemory.Share abortedMemory;
    private final Executor loop;
    private final Runnable onRegistration;
    private final RareBranches branches;
    /** Overrides the committed state of the producers with an uncommitted marker or first batch. */
    private final Map<Long, TransactionState> tail = new HashMap<>();
    /** Overrides the tail with the transactions that the proposal under construction opens. */
    private final Map<Long, TransactionState> proposed = new HashMap<>();

    private final Set<Registration> awaited = Collections.newSetFromMap(new IdentityHashMap<>());

    /** @param onRegistration runs when a registration completes for which a write has to wait */
    TransactionGate(
            CommittedProducers producers,
            int maxOpen,
            AbortedMemory.Share abortedMemory,
            Executor loop,
            Runnable onRegistration,
            RareBranches branches) {
        this.producers = producers;
        this.maxOpen = maxOpen;
        this.abortedMemory = abortedMemory;
        this.loop = loop;
        this.onRegistration = onRegistration;
        this.branches = branches;
    }

    /** Starts the write's registration if it would open a transaction. */
    Decision decide(ProduceWrite write) {
        CheckedBatch batch = write.batch();
        Registration registration = write.registration();
        if (registration == null) {
            return batch.isIdempotent() && isOpen(batch.producerId())
                    ? new Decision.Reject(notTransactional(batch))
                    : PASS;
        }
        TransactionState state = current(batch.producerId());
        if (state.open() != null && state.open().producerEpoch() == batch.producerEpoch()) {
            return PASS;
        }
        // Even if the transaction is known to have ended, only the coordinator knows whether its producer is fenced.
        CompletableFuture<Registration.Outcome> outcome =
                registration.start(batch.producerId(), (short) batch.producerEpoch());
        if (!outcome.isDone()) {
            await(registration, outcome);
            return WAIT;
        }
        return switch (outcome.join()) {
            case Registration.Outcome.Rejected(Failure failure) -> reject(batch, state, failure);
            case Registration.Outcome.Registered registered -> decideFirst(write, state, registered);
        };
    }

    /** Notes a batch that is about to be proposed, so that later checks see it. */
    void propose(ProduceWrite write) {
        CheckedBatch batch = write.batch();
        if (batch.isTransactional()) {
            shares.onOpened(batch.producerId(), write.owner());
            // The position is not known yet, and no check depends on it.
            proposed.put(
                    batch.producerId(), current(batch.producerId()).afterBatch((short) batch.producerEpoch(), 0, 0, 0));
        }
    }

    /** Forgets the proposed batches. If Raft has accepted them, pass each to {@link #onBatch} next. */
    void onProposalDecided() {
        proposed.clear();
    }

    /** Adds an uncommitted transactional batch. Call it in log order. */
    void onBatch(long producerId, short epoch, BatchLocation at) {
        TransactionState before = current(producerId);
        if (before.open() == null) {
            tail.put(producerId, before.afterBatch(epoch, at.baseOffset(), at.index(), at.appendTimeMs()));
        }
    }

    /** Adds an uncommitted marker. Call it in log order. */
    void onMarker(TransactionMarker marker, Entry entry) {
        String owner = shares.onEnded(marker.producerId());
        if (!marker.isCommit()) {
            abortedMemory.onAborted(owner);
        }
        tail.put(
                marker.producerId(),
                current(marker.producerId()).afterMarker(marker, entry.index(), EntryFrame.appendTimeMs(entry)));
    }

    /** Drops the part of the tail that the committed state now covers. */
    void onCommitted(long producerId, long index) {
        tail.computeIfPresent(producerId, (_, state) -> state.index() <= index ? null : state);
    }

    /** Discards the tail, which the next leader may truncate. */
    void dropTail() {
        shares.clear();
        tail.clear();
        proposed.clear();
    }

    private Decision decideFirst(
            ProduceWrite write, TransactionState state, Registration.Outcome.Registered registered) {
        CheckedBatch batch = write.batch();
        OpenTransaction open = state.open();
        if (state.hasEnded(batch.producerEpoch(), registered.transactionNumber())
                || (open != null && open.producerEpoch() > batch.producerEpoch())) {
            branches.mark(RareBranch.MARKER_OVERTAKES_BATCH);
            return reject(batch, state, ended(batch));
        }
        if (open != null) {
            return WAIT;
        }
        CommittedTransactions committed = producers.transactions();
        if (committed.forgottenIndex() > registered.sinceIndex()) {
            // The transaction's marker may have come and been forgotten. A retry registers again.
            return new Decision.Reject(ProducePath.throttled("too many transactions ended while the batch waited"));
        }
        int openCount = committed.openCount() + tail.size() + proposed.size();
        if (openCount >= maxOpen) {
            abortedMemory.onOpenRejected();
            return new Decision.Reject(ProducePath.throttled("this partition has too many open transactions"));
        }
        if (!shares.admits(write.owner(), openCount, maxOpen)) {
            abortedMemory.onOpenRejected();
            return new Decision.Reject(
                    ProducePath.throttled(write.owner() + " has its fair share of this partition's open transactions"));
        }
        Failure noRoom = abortedMemory.check(write.owner());
        return noRoom == null ? PASS : new Decision.Reject(noRoom);
    }

    private void await(Registration registration, CompletableFuture<?> outcome) {
        if (awaited.add(registration)) {
            var _ = outcome.thenRun(() -> loop.execute(() -> {
                awaited.remove(registration);
                onRegistration.run();
            }));
        }
    }

    /** Never reads an evicted row, since every batch without a transaction takes this path. */
    private boolean isOpen(long producerId) {
        TransactionState state =
                tail.isEmpty() && proposed.isEmpty() ? null : proposed.getOrDefault(producerId, tail.get(producerId));
        return state == null ? producers.transactions().isOpen(producerId) : state.open() != null;
    }

    private TransactionState current(long producerId) {
        TransactionState state = proposed.getOrDefault(producerId, tail.get(producerId));
        return state == null ? producers.transactions().of(producerId) : state;
    }

    /** If the transaction has been here, the batch may be a retry of one that was written. */
    private static Decision reject(CheckedBatch batch, TransactionState state, Failure failure) {
        boolean mayBeRetry = batch.producerEpoch() <= state.endedEpoch();
        return new Decision.Reject(mayBeRetry ? failure.withOutcomeUnknown() : failure);
    }

    private static Failure ended(CheckedBatch batch) {
        return Failure.of(
                ErrorReason.TRANSACTION_ABORTED,
                "the transaction of producer " + batch.producerId() + " with epoch " + batch.producerEpoch()
                        + " has ended; abort it and begin a new one");
    }

    private static Failure notTransactional(CheckedBatch batch) {
        return Failure.of(
                ErrorReason.INVALID_TRANSACTION_STATE,
                "producer " + batch.producerId() + " has an open transaction in this partition, but the batch is not"
                        + " transactional; set transactional_id, or use another producer id");
    }
}
