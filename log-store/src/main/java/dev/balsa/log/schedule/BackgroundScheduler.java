package dev.balsa.log.schedule;

import dev.balsa.raft.runtime.MonotonicClock;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides when a broker's background work may take its next step. Without writes, all work runs at full speed. Beside
 * writes, it gets a third of the time in total, and starts its steps between journal writes. If the journals are never
 * idle, it still gets an eighth.
 *
 * <p>The caller runs a short step on its own thread once {@link #delayNanos} is 0, and reports it with {@link #onStep}.
 * A step holds no permit, so one that hangs blocks no other. Work that writes or readers may be waiting for,
 * or that falls behind the writes, is <em>urgent</em>: it does not ask, and is only counted. Thread-safe and
 * non-blocking.
 */
public final class BackgroundScheduler {
    private static final int MAX_SHARE_DIVISOR = 3;
    private static final int MIN_SHARE_DIVISOR = 8;

    /** More writes are expected for this long after one. */
    private static final long ACTIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Bounds the pause after a step that met a stalled disk or a frozen process. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long JOURNAL_POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** A caller would spin through a shorter pause, so it is added to the next one. */
    private static final long TIMER_RESOLUTION_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** The least cost of a byte: a step that only fills the page cache leaves the disk's work for later. */
    private static final long NANOS_PER_BYTE = 1;

    /**
     * The totals of one task since the broker started.
     *
     * @param pacedNanos time in steps that had to ask
     * @param urgentNanos time in urgent steps
     * @param yieldedNanos time for which steps were told to wait
     */
    public record Usage(long pacedNanos, long urgentNanos, long yieldedNanos) {}

    private static final class Account {
        /** From then on a step may start between journal writes. */
        long dueNanos;
        /** From then on a step may start in any case. */
        long overdueNanos;

        long yieldedUntilNanos;
        long pacedNanos;
        long urgentNanos;
        long yieldedNanos;

        Account(long inactiveSinceNanos) {
            dueNanos = inactiveSinceNanos;
            overdueNanos = inactiveSinceNanos;
            yieldedUntilNanos = inactiveSinceNanos;
        }
    }

    private final MonotonicClock clock;
    private final Map<BackgroundTask, Account> accounts = new EnumMap<>(BackgroundTask.class);
    private final AtomicInteger writesInFlight = new AtomicInteger();
    private volatile long lastWriteNanos;

    public BackgroundScheduler(MonotonicClock clock) {
        long inactiveSinceNanos = clock.nanos() - ACTIVE_NANOS;
        this.clock = clock;
        this.lastWriteNanos = inactiveSinceNanos;
        for (BackgroundTask task : BackgroundTask.values()) {
            accounts.put(task, new Account(inactiveSinceNanos));
        }
    }

    /** Reports the start of a journal write that replicas are waiting for. Takes no lock. */
    public void beginWrite() {
        writesInFlight.incrementAndGet();
    }

    /** Must follow each {@link #beginWrite}, also after a failure. Takes no lock. */
    public void endWrite() {
        lastWriteNanos = clock.nanos();
        writesInFlight.decrementAndGet();
    }

    /** Reads the scheduler's clock, for {@link #onStep}. */
    public long nanos() {
        return clock.nanos();
    }

    /** Returns 0 if the task may take a step now, or else the time after which to ask again: at most 500 ms. */
    public long delayNanos(BackgroundTask task) {
        return delayNanos(task, 0);
    }

    /** As {@link #delayNanos(BackgroundTask)}, for a caller with a coarse timer, which may run this far ahead. */
    public synchronized long delayNanos(BackgroundTask task, long toleranceNanos) {
        long nowNanos = clock.nanos();
        if (!hasWrites(nowNanos)) {
            return 0;
        }
        Account account = account(task);
        long delayNanos = account.dueNanos - nowNanos - toleranceNanos;
        if (delayNanos < TIMER_RESOLUTION_NANOS && writesInFlight.get() > 0) {
            delayNanos = Math.min(JOURNAL_POLL_NANOS, account.overdueNanos - nowNanos - toleranceNanos);
        }
        if (delayNanos < TIMER_RESOLUTION_NANOS) {
            return 0;
        }
        long uncountedNanos = nowNanos + delayNanos - account.yieldedUntilNanos;
        if (uncountedNanos > 0) {
            account.yieldedNanos += Math.min(delayNanos, uncountedNanos);
            account.yieldedUntilNanos = nowNanos + delayNanos;
        }
        return delayNanos;
    }

    /**
     * Reports a step that has just ended.
     *
     * @param startNanos {@link #nanos} before the step, which should not include waiting for the network
     * @param bytes read and written, or 0 if the step waited for all its I/O
     */
    public synchronized void onStep(BackgroundTask task, long startNanos, long bytes, boolean isUrgent) {
        long nowNanos = clock.nanos();
        long elapsedNanos = nowNanos - startNanos;
        long usedNanos = Math.max(elapsedNanos, bytes * NANOS_PER_BYTE);
        Account account = account(task);
        if (isUrgent) {
            account.urgentNanos += usedNanos;
            return;
        }
        account.pacedNanos += usedNanos;
        if (hasWrites(nowNanos)) {
            long others = accounts.values().stream()
                    .filter(other -> other != account && nowNanos - other.overdueNanos < 0)
                    .count();
            long costNanos = usedNanos * (others + 1);
            // Concurrent steps of one task add up.
            long debtNanos = Math.max(0, account.dueNanos - startNanos) - elapsedNanos;
            account.dueNanos = nowNanos + Math.min(MAX_PAUSE_NANOS, debtNanos + costNanos * MAX_SHARE_DIVISOR);
            account.overdueNanos = nowNanos + Math.min(MAX_PAUSE_NANOS, debtNanos + costNanos * MIN_SHARE_DIVISOR);
        }
    }

    public synchronized Usage usage(BackgroundTask task) {
        Account account = account(task);
        return new Usage(account.pacedNanos, account.urgentNanos, account.yieldedNanos);
    }

    private Account account(BackgroundTask task) {
        return Objects.requireNonNull(accounts.get(task));
    }

    private boolean hasWrites(long nowNanos) {
        return writesInFlight.get() > 0 || nowNanos - lastWriteNanos < ACTIVE_NANOS;
    }
}
