package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.Delivery;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One delivery, and what its consumer did with it. Times are those of {@link ClientProcess#nowMs}. Only that consumer
 * changes it; any thread may read it.
 */
final class QueueAttempt {
    static final long NEVER = Long.MAX_VALUE;

    /** Allows for the different rates of the machines' monotonic clocks. */
    static final long MIN_LOCK_MS = QueueLoad.LOCK_MS * 95L / 100;

    record Position(int partition, long offset) implements Comparable<Position> {
        @Override
        public int compareTo(Position other) {
            return partition == other.partition
                    ? Long.compare(offset, other.offset)
                    : Integer.compare(partition, other.partition);
        }

        @Override
        public String toString() {
            return "offset " + offset + " of partition " + partition;
        }
    }

    final Delivery delivery;
    final long invokedMs;
    final long returnedMs;

    private volatile long lockedMs;
    private volatile Acknowledgement decision = Acknowledgement.getDefaultInstance();
    private volatile long decidedMs = NEVER;
    private volatile long confirmedMs = NEVER;
    private volatile long receiptRejectedMs = NEVER;
    private volatile long releasedMs = NEVER;
    private volatile long resultOffset = -1;
    private volatile boolean mayBeStarted;

    QueueAttempt(Delivery delivery, long invokedMs, long returnedMs) {
        this.delivery = delivery;
        this.invokedMs = invokedMs;
        this.returnedMs = returnedMs;
        this.lockedMs = invokedMs;
    }

    /** Groups attempts by record, each in the order of their delivery counts, and then of their responses. */
    static NavigableMap<Position, List<QueueAttempt>> byRecord(List<QueueAttempt> attempts) {
        return attempts.stream()
                .sorted(Comparator.comparingInt(QueueAttempt::count).thenComparingLong(attempt -> attempt.returnedMs))
                .collect(Collectors.groupingBy(QueueAttempt::position, TreeMap::new, Collectors.toList()));
    }

    Position position() {
        return new Position(delivery.getPartition(), delivery.getRecord().getOffset());
    }

    int count() {
        return delivery.getDeliveryCount();
    }

    /** Without one, a client library may end the lock unseen, and an acknowledgement may apply to a later delivery. */
    boolean hasReceipt() {
        return !delivery.getReceipt().isEmpty();
    }

    /** Call it with the {@code waited_ms} of the response. */
    void onWaited(long waitedMs) {
        lockedMs = invokedMs + waitedMs * MIN_LOCK_MS / QueueLoad.LOCK_MS;
    }

    void onStartSent() {
        mayBeStarted = true;
    }

    /** Whether this delivery may be a reason to give the record up. */
    boolean mayHaveFailed() {
        return decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT
                || (count() >= QueueLoad.DELIVERY_LIMIT
                        && (mayBeStarted || decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE));
    }

    /** Whether the next delivery may have the same count. */
    boolean mayBeReturned() {
        return decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN;
    }

    void onRenewed(long renewalInvokedMs) {
        lockedMs = renewalInvokedMs;
    }

    /** The broker may release the record from this time on, although the consumer has not acknowledged it. */
    void mayUnlockFrom(long timeMs) {
        releasedMs = Math.min(releasedMs, timeMs);
    }

    private long lockEndMs() {
        return Math.min(releasedMs, lockedMs + MIN_LOCK_MS);
    }

    void onResultWritten(long offset) {
        resultOffset = offset;
    }

    /** Call once, before the first request that ends the lock. */
    void onDecided(Acknowledgement.Builder acknowledgement, long nowMs) {
        decision = acknowledgement.setReceipt(delivery.getReceipt()).build();
        decidedMs = nowMs;
    }

    void onConfirmed(long nowMs) {
        if (confirmedMs == NEVER) {
            confirmedMs = nowMs;
        }
    }

    /** The receipt is stale, and no earlier request can have ended its lock. */
    void onReceiptRejected(long nowMs) {
        receiptRejectedMs = nowMs;
    }

    Acknowledgement decision() {
        return decision;
    }

    long decidedMs() {
        return decidedMs;
    }

    long confirmedMs() {
        return confirmedMs;
    }

    /** Returns -1 if no result was written. */
    long resultOffset() {
        return resultOffset;
    }

    boolean isConfirmed(AcknowledgeType type) {
        return confirmedMs != NEVER && decision.getType() == type;
    }

    boolean isAccepted() {
        return isConfirmed(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
    }

    boolean isRejected() {
        return isConfirmed(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
    }

    boolean isLast() {
        return isAccepted() || isRejected();
    }

    boolean mayBeAccepted() {
        return decision.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT && receiptRejectedMs == NEVER;
    }

    boolean wasReceiptRejectedWhileLocked() {
        return receiptRejectedMs < lockEndMs();
    }

    /** Returns the allowance that a lock needs to have ended by this time, or null if it needs none. */
    @Nullable
    Allowance allowanceToEndBy(long timeMs) {
        if (timeMs >= Math.min(decidedMs, lockedMs + QueueLoad.LOCK_MS)) {
            return null;
        } else if (!hasReceipt()) {
            return Allowance.UNLOCKED_BY_LIBRARY;
        }
        return timeMs >= releasedMs ? Allowance.UNLOCKED_WITH_SESSION : Allowance.TIMER_TOLERANCE;
    }

    /** Returns the earliest time at which the lock can have ended. */
    long unlockedMs() {
        return hasReceipt() ? Math.min(decidedMs, lockEndMs()) : invokedMs;
    }

    @Override
    public String toString() {
        return "delivery " + count() + " of " + position() + " (" + invokedMs + " to " + returnedMs + " ms"
                + (lockedMs == invokedMs ? "" : ", locked from " + lockedMs)
                + (decidedMs == NEVER ? "" : ", " + decision.getType() + " at " + decidedMs)
                + (decision.hasDelayMs() ? " for " + decision.getDelayMs() + " ms" : "")
                + (confirmedMs == NEVER ? "" : ", confirmed at " + confirmedMs)
                + (releasedMs == NEVER ? "" : ", releasable from " + releasedMs)
                + (receiptRejectedMs == NEVER ? "" : ", receipt rejected at " + receiptRejectedMs) + ")";
    }
}
