package dev.balsa.broker.api.produce;

import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Admits writes to one event loop in rounds. After the last write of a round it queues a task on the loop, and that
 * task starts the next round. The time that the task has waited is the queueing delay, which sets the size of the next
 * round. No round waits for the outcome of a write. Thread-safe.
 */
final class AdmissionQueue {
    static final int MIN_ROUND_COST = 32;
    static final int MAX_ROUND_COST = 512;

    private static final int ROUND_COST_STEP = 8;
    private static final int BYTES_PER_COST = 64 << 10;
    private static final long TARGET_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Executor loop;
    private final MonotonicClock clock;

    /** The remaining credit of this round. Positive only while no write waits or is being started. */
    private final AtomicLong credit = new AtomicLong(MAX_ROUND_COST);

    // Guarded by this.
    private final WaitingWrites waiting = new WaitingWrites();
    private List<WaitingWrites.Write> starting = List.of();

    // Event loop only.
    private int roundCost = MAX_ROUND_COST;
    private long expiredAtNanos;

    AdmissionQueue(Executor loop, MonotonicClock clock) {
        this.loop = loop;
        this.clock = clock;
        this.expiredAtNanos = clock.nanos();
    }

    /** Estimates the event loop's work for a batch, in units of its work for a tiny one. */
    static int cost(int sizeBytes) {
        return 1 + sizeBytes / BYTES_PER_COST;
    }

    /** Starts a write on the calling thread if this round has room for it. */
    boolean tryStart(int cost, Runnable start) {
        long left = credit.getAndAdd(-cost);
        if (left <= 0) {
            return false;
        }
        try {
            start.run();
        } finally {
            if (left <= cost) {
                endRound();
            }
        }
        return true;
    }

    /** Keeps a write for a later round. Returns false if a round with room has begun since {@link #tryStart}. */
    synchronized boolean tryAdd(WaitingWrites.Write write) {
        if (credit.get() > 0) {
            return false;
        }
        waiting.add(write);
        return true;
    }

    /** Keeps a write only if an earlier one of its pipeline waits here, or is on its way to the loop. */
    synchronized boolean tryAddBehind(WaitingWrites.Write write) {
        WaitingWrites.Key key = write.key();
        return (waiting.contains(key)
                        || starting.stream().anyMatch(earlier -> earlier.key().equals(key)))
                && tryAdd(write);
    }

    synchronized int size() {
        return waiting.size();
    }

    private void endRound() {
        long endedNanos = clock.nanos();
        loop.execute(() -> startRound(endedNanos));
    }

    private void startRound(long endedNanos) {
        long nowNanos = clock.nanos();
        roundCost = Math.clamp(
                nowNanos - endedNanos > TARGET_DELAY_NANOS ? roundCost / 2 : roundCost + ROUND_COST_STEP,
                MIN_ROUND_COST,
                MAX_ROUND_COST);
        List<WaitingWrites.Write> taken = new ArrayList<>();
        int left = roundCost;
        synchronized (this) {
            if (nowNanos - expiredAtNanos >= EXPIRY_INTERVAL_NANOS) {
                expiredAtNanos = nowNanos;
                waiting.takeExpired(nowNanos, taken);
            }
            while (left > 0 && waiting.size() > 0) {
                left -= waiting.takeTurn(taken);
            }
            starting = taken;
        }
        taken.forEach(write -> write.start().accept(write.isExpired(nowNanos)));
        synchronized (this) {
            starting = List.of();
            if (left > 0 && waiting.size() == 0) {
                credit.set(left);
                return;
            }
        }
        endRound();
    }
}
