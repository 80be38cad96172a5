package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Produces that are appended but not committed. Matched by index <em>and</em> term, so that another leader's entry at
 * the same index never acknowledges a truncated produce (KAFKA-20634). Event loop only.
 */
public final class PendingProduces {
    private static final class Waiter {
        private final ProduceWrite write;
        private final boolean duplicate;

        Waiter(ProduceWrite write, boolean duplicate) {
            this.write = write;
            this.duplicate = duplicate;
        }
    }

    private static final class Pending {
        private final BatchLocation location;
        private final int sizeBytes;
        private final List<Waiter> waiters = new ArrayList<>(1);

        Pending(BatchLocation location, int sizeBytes) {
            this.location = location;
            this.sizeBytes = sizeBytes;
        }
    }

    private final TreeMap<Long, Pending> byIndex = new TreeMap<>();
    private final LongSupplier logStartOffset;
    private final UncommittedBytes brokerBudget;
    private long uncommittedBytes;
    private long reportedBytes;
    private long durableIndex;
    private long acknowledgedIndex;
    private boolean hasDeadline;
    private long earliestDeadlineNanos;

    public PendingProduces(LongSupplier logStartOffset, UncommittedBytes brokerBudget) {
        this.brokerBudget = brokerBudget;
        this.logStartOffset = logStartOffset;
    }

    long acknowledgedIndex() {
        return acknowledgedIndex;
    }

    boolean isEmpty() {
        return byIndex.isEmpty();
    }

    /** Returns the size of the uncommitted batches that this leader appended. */
    public long uncommittedBytes() {
        return uncommittedBytes;
    }

    /**
     * Tracks an appended batch, counting its bytes even with {@link Acks#NONE}. Call {@link #updateBudget} after the
     * last of a series.
     */
    public void onAppended(BatchLocation location, ProduceWrite write) {
        Pending pending = new Pending(location, write.batch().sizeBytes());
        byIndex.put(location.index(), pending);
        uncommittedBytes += pending.sizeBytes;
        if (write.acks() != Acks.NONE) {
            await(pending, new Waiter(write, false));
        }
    }

    /** Updates the broker-wide total. Not done per batch, because all partitions contend on it. */
    public void updateBudget() {
        if (uncommittedBytes != reportedBytes) {
            brokerBudget.add(UncommittedBytes.charged(uncommittedBytes) - UncommittedBytes.charged(reportedBytes));
            reportedBytes = uncommittedBytes;
        }
    }

    /** A retry of an uncommitted batch waits for the original to commit, regardless of its acks level. */
    void onDuplicate(BatchLocation location, ProduceWrite write) {
        await(byIndex.computeIfAbsent(location.index(), ignored -> new Pending(location, 0)), new Waiter(write, true));
    }

    /** A retry of a committed batch is acknowledged immediately. */
    void onCommittedDuplicate(BatchLocation location, ProduceWrite write) {
        acknowledge(new Waiter(write, true), location, Acks.QUORUM);
    }

    /** Acknowledges {@code acks=1} writes up to the leader's fsynced index. */
    void onDurable(long index) {
        if (index <= durableIndex) {
            return;
        }
        for (Pending pending : byIndex.subMap(durableIndex, false, index, true).values()) {
            pending.waiters.removeIf(waiter -> {
                boolean satisfied = waiter.write.acks() == Acks.LEADER && !waiter.duplicate;
                if (satisfied) {
                    acknowledgedIndex = pending.location.index();
                    acknowledge(waiter, pending.location, Acks.LEADER);
                }
                return satisfied;
            });
        }
        durableIndex = index;
    }

    /**
     * Completes the writes up to a committed entry. Call {@link #updateBudget} after the last of a series.
     *
     * @param lost the error for writes whose entry was replaced
     */
    public void onCommitted(long index, int term, Supplier<Failure> lost) {
        while (!byIndex.isEmpty() && byIndex.firstKey() <= index) {
            Pending pending = byIndex.pollFirstEntry().getValue();
            uncommittedBytes -= pending.sizeBytes;
            boolean same = pending.location.index() == index && pending.location.term() == term;
            for (Waiter waiter : pending.waiters) {
                if (same) {
                    acknowledge(waiter, pending.location, Acks.QUORUM);
                } else {
                    reject(waiter.write, lost.get());
                }
            }
        }
    }

    /** Fails all writes after a loss of leadership; their outcome is unknown. */
    public void failAll(Failure failure) {
        List<Pending> all = List.copyOf(byIndex.values());
        byIndex.clear();
        uncommittedBytes = 0;
        updateBudget();
        durableIndex = 0;
        acknowledgedIndex = 0;
        hasDeadline = false;
        for (Pending pending : all) {
            pending.waiters.forEach(waiter -> reject(waiter.write, failure));
        }
    }

    /** Fails timed-out writes. Their batches stay in the log and may still commit. */
    void expire(long nowNanos) {
        if (!hasDeadline || nowNanos - earliestDeadlineNanos < 0) {
            return;
        }
        hasDeadline = false;
        for (Map.Entry<Long, Pending> entry : byIndex.entrySet()) {
            entry.getValue().waiters.removeIf(waiter -> {
                boolean expired = nowNanos - waiter.write.deadlineNanos() >= 0;
                if (expired) {
                    reject(waiter.write, commitTimeout());
                } else {
                    noteDeadline(waiter.write.deadlineNanos());
                }
                return expired;
            });
        }
    }

    private void await(Pending pending, Waiter waiter) {
        pending.waiters.add(waiter);
        noteDeadline(waiter.write.deadlineNanos());
    }

    private void noteDeadline(long deadlineNanos) {
        if (!hasDeadline || deadlineNanos - earliestDeadlineNanos < 0) {
            earliestDeadlineNanos = deadlineNanos;
            hasDeadline = true;
        }
    }

    private void acknowledge(Waiter waiter, BatchLocation location, Acks reached) {
        Callbacks.complete(
                waiter.write.done(),
                location.appended(
                        waiter.write.batch().timestampType(), logStartOffset.getAsLong(), reached, waiter.duplicate));
    }

    /** Fails a write and its pipeline, which then rejects later writes until it is resumed. */
    static void reject(ProduceWrite write, Failure failure) {
        write.pipeline().fail();
        Callbacks.complete(write.done(), new ProduceOutcome.Rejected(failure));
    }

    private static Failure commitTimeout() {
        return Failure.of(
                ErrorReason.COMMIT_TIMEOUT,
                "the batch was appended but not committed in time: it may or may not be written; only an idempotent retry is safe");
    }
}
