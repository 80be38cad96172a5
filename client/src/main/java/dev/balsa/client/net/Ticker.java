package dev.balsa.client.net;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Runs a periodic check while there is work, and counts time in its ticks. A pause of the client therefore lasts one
 * tick, and makes no broker look silent. Thread-safe.
 */
final class Ticker {
    static final long TICK_MS = 100;
    /** A time that never comes, and to which durations can still be added. */
    static final long NEVER = Long.MAX_VALUE / 2;

    private final Executor delayed;
    private final LongConsumer check;
    private final BooleanSupplier hasWork;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicLong nowMs = new AtomicLong();

    /** @param delayed runs a task after {@link #TICK_MS} */
    Ticker(Executor delayed, LongConsumer check, BooleanSupplier hasWork) {
        this.delayed = delayed;
        this.check = check;
        this.hasWork = hasWork;
    }

    long nowMs() {
        return nowMs.get();
    }

    /** Must follow the creation of work. */
    void wake() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            delayed.execute(this::tick);
        }
    }

    private void tick() {
        try {
            check.accept(nowMs.addAndGet(TICK_MS));
        } finally {
            scheduled.set(false);
            if (hasWork.getAsBoolean()) {
                wake();
            }
        }
    }
}
