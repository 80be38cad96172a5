package dev.balsa.bench.consumergroups;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Sleeps, or polls a condition with a timeout. */
final class Await {
    private static final Duration POLL = Duration.ofMillis(5);

    private Await() {}

    static void pause(Duration time) {
        long untilNanos = System.nanoTime() + time.toNanos();
        while (untilNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(untilNanos - System.nanoTime());
        }
    }

    /** @return the elapsed seconds */
    static double until(String description, Duration timeout, BooleanSupplier holds) {
        long fromNanos = System.nanoTime();
        while (!holds.getAsBoolean()) {
            if (System.nanoTime() - fromNanos > timeout.toNanos()) {
                throw new IllegalStateException("no " + description + " within " + timeout.toSeconds() + " s");
            }
            pause(POLL);
        }
        return (System.nanoTime() - fromNanos) / 1e9;
    }
}
