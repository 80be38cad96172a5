package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePSet;

/**
 * The immutable, replicated state of one transactional id.
 *
 * @param producer names the open or next transaction
 * @param transactionNumber of the latest transaction that has begun
 * @param updatedAtMs milliseconds since the epoch; never decreases
 * @param ended the latest ended transaction, kept to respond to retries
 * @param markers of ended transactions, oldest first, until all their participants have confirmed them
 */
public record TransactionalId(
        String name,
        ProducerEpoch producer,
        Owner owner,
        long transactionNumber,
        long updatedAtMs,
        @Nullable Open open,
        @Nullable Ended ended,
        List<PendingMarker> markers,
        Writes writes) {
    static final int BASE_BYTES = 640;
    private static final int MARKER_BYTES = 256;
    private static final int ELEMENT_BYTES = 64;

    /**
     * The producer instance that initialized the id last.
     *
     * @param firstEpoch the lowest epoch of the current producer id that it was given
     * @param isUnused whether it has neither begun nor ended a transaction
     * @param principal to whose fair share the id counts
     */
    public record Owner(String instanceId, short firstEpoch, int timeoutMs, boolean isUnused, String principal) {}

    /** @param startedAtMs the coordinator's wall clock */
    public record Open(long startedAtMs, TreePSet<RaftGroupId> participants) {}

    public enum Outcome {
        COMMITTED,
        ABORTED,
        TIMED_OUT,
        ABORTED_BY_OPERATOR
    }

    /** @param next what the producer continues with */
    public record Ended(ProducerEpoch producer, Outcome outcome, ProducerEpoch next) {}

    public record PendingMarker(TransactionMarker marker, TreePSet<RaftGroupId> participants) {}

    /**
     * The requests that run a whole transaction.
     *
     * @param latest the one with the highest sequence; without a digest once a producer has initialized the id
     * @param baseOffsets of the writes of {@code committed}
     */
    public record Writes(WriteRequestId latest, WriteRequestId committed, List<Long> baseOffsets) {
        static final Writes NONE = new Writes(WriteRequestId.NONE, WriteRequestId.NONE, List.of());

        Writes withLatest(WriteRequestId request) {
            return new Writes(request, committed, baseOffsets);
        }
    }

    static TransactionalId create(String name, long producerId, Owner owner) {
        return new TransactionalId(
                name, new ProducerEpoch(producerId, (short) 0), owner, 0, 0, null, null, List.of(), Writes.NONE);
    }

    TransactionalId begin(long nowMs) {
        Open begun = new Open(nowMs, TreePSet.empty());
        return new TransactionalId(
                name, producer, used(producer), transactionNumber + 1, updatedAtMs, begun, ended, markers, writes);
    }

    TransactionalId withOpen(Open changed) {
        return new TransactionalId(
                name, producer, owner, transactionNumber, updatedAtMs, changed, ended, markers, writes);
    }

    /** Ends the current transaction, which need not have begun, and queues its marker. */
    TransactionalId end(Outcome outcome, ProducerEpoch next) {
        List<PendingMarker> pending = new ArrayList<>(markers);
        if (open != null && !open.participants().isEmpty()) {
            TransactionMarker marker = new TransactionMarker(
                    producer.producerId(),
                    producer.epoch(),
                    transactionNumber,
                    outcome == Outcome.COMMITTED,
                    !next.equals(producer));
            pending.add(new PendingMarker(marker, open.participants()));
        }
        Ended latest = new Ended(producer, outcome, next);
        return new TransactionalId(
                name, next, used(next), transactionNumber, updatedAtMs, null, latest, List.copyOf(pending), writes);
    }

    private Owner used(ProducerEpoch next) {
        short firstEpoch = next.producerId() == producer.producerId() ? owner.firstEpoch() : 0;
        return new Owner(owner.instanceId(), firstEpoch, owner.timeoutMs(), false, owner.principal());
    }

    TransactionalId withOwner(Owner changed) {
        return new TransactionalId(
                name, producer, changed, transactionNumber, updatedAtMs, open, ended, markers, writes);
    }

    TransactionalId withEnded(@Nullable Ended changed) {
        return new TransactionalId(
                name, producer, owner, transactionNumber, updatedAtMs, open, changed, markers, writes);
    }

    TransactionalId withWrites(Writes changed) {
        return new TransactionalId(
                name, producer, owner, transactionNumber, updatedAtMs, open, ended, markers, changed);
    }

    TransactionalId withoutMarker(long number) {
        List<PendingMarker> rest = markers.stream()
                .filter(pending -> pending.marker().transactionNumber() != number)
                .toList();
        return new TransactionalId(name, producer, owner, transactionNumber, updatedAtMs, open, ended, rest, writes);
    }

    TransactionalId touched(long nowMs) {
        return new TransactionalId(
                name, producer, owner, transactionNumber, Math.max(updatedAtMs, nowMs), open, ended, markers, writes);
    }

    /** Whether the producer ended its last transaction without a new epoch, as in version 1 of Kafka's protocol. */
    boolean keptEpoch() {
        return ended != null && ended.producer().equals(producer);
    }

    boolean isIdle() {
        return open == null && markers.isEmpty();
    }

    /** The participants of the open transaction and of all pending markers. */
    int participants() {
        int count = open == null ? 0 : open.participants().size();
        for (PendingMarker pending : markers) {
            count += pending.participants().size();
        }
        return count;
    }

    /** An estimate of the heap that this state retains. */
    long sizeBytes() {
        return BASE_BYTES
                + 2L * name.length()
                + (owner.principal().equals(FairShares.ANONYMOUS)
                        ? 0
                        : owner.principal().length())
                + (long) MARKER_BYTES * markers.size()
                + (long) ELEMENT_BYTES
                        * (participants()
                                + writes.baseOffsets().size()
                                + writes.latest().partitionCounts().size()
                                + writes.committed().partitionCounts().size());
    }
}
