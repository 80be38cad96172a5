package dev.balsa.broker.partition.state;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Tally;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the producer rows that each principal has written through one replica as the leader. Rows expire by their last
 * write, so a count for each period of time tells whose they were, without an entry for each row. Event loop only.
 */
public final class ProducerOwners {
    /** An expired row counts for up to one period longer. */
    private static final int PERIODS_PER_EXPIRY = 16;

    private static final int MAX_HOLDERS_PER_PERIOD = 32;

    private record Appended(long index, String owner) {}

    private final class Period {
        final Tally rows = new Tally(shares::add, MAX_HOLDERS_PER_PERIOD);
        long lastWriteMs = Long.MIN_VALUE;
    }

    private final long periodMs;
    private final Deque<Appended> uncommitted = new ArrayDeque<>(0);
    private final NavigableMap<Long, Period> periods = new TreeMap<>();
    private GrowthShares shares = new GrowthShares();

    ProducerOwners(long expiryMs) {
        this.periodMs = Math.max(1, expiryMs / PERIODS_PER_EXPIRY);
    }

    /** Call it before the first write. */
    void countIn(GrowthShares ofBroker) {
        shares = ofBroker;
    }

    /** Notes the principal of an uncommitted idempotent batch. Call it in log order. */
    public void onAppended(long index, String owner) {
        if (!owner.equals(FairShares.ANONYMOUS)) {
            uncommitted.addLast(new Appended(index, owner));
        }
    }

    /** Forgets the uncommitted batches, which the next leader may truncate. */
    public void dropTail() {
        uncommitted.clear();
    }

    /** @param before the producer's row before this batch */
    void onApplied(@Nullable ProducerRow before, WrittenBatch written, boolean isTransactional) {
        String owner = null;
        while (!uncommitted.isEmpty() && uncommitted.getFirst().index() <= written.index()) {
            Appended appended = uncommitted.removeFirst();
            owner = appended.index() == written.index() ? appended.owner() : null;
        }
        if (owner == null) {
            return;
        }
        long number = written.appendTimeMs() / periodMs;
        Period period = periods.get(number);
        if (period == null || before == null || before.appendTimeMs() / periodMs != number) {
            int rows = ProducerBudget.rowsPerProducer(isTransactional);
            if (before != null) {
                release(before.appendTimeMs() / periodMs, owner, rows);
            }
            period = periods.computeIfAbsent(number, _ -> new Period());
            period.rows.add(owner, rows);
        }
        period.lastWriteMs = Math.max(period.lastWriteMs, written.appendTimeMs());
    }

    private void release(long number, String owner, int rows) {
        Period period = periods.get(number);
        if (period != null) {
            period.rows.add(owner, -rows);
            if (period.rows.isEmpty()) {
                periods.remove(number);
            }
        }
    }

    /** {@link #expire} has no effect up to this time. */
    long oldestMs() {
        return periods.isEmpty() ? Long.MAX_VALUE : periods.firstEntry().getValue().lastWriteMs;
    }

    /** Releases the periods whose rows were all written before this time. */
    void expire(long cutoffMs) {
        while (oldestMs() < cutoffMs) {
            periods.pollFirstEntry().getValue().rows.shrinkTo(0);
        }
    }
}
