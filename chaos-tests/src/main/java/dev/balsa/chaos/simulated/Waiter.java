package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Advances a simulation until a condition holds. */
record Waiter(SimulatedWorld world) {
    static final long LIMIT_MS = 60_000;
    private static final long STEP_MS = 50;

    void advance(long ms) {
        world.queue().runUntil(world.queue().nowUs() + SimulatedRun.us(ms));
    }

    /** Fails the run as a violation of the invariant if the condition does not hold within a minute. */
    void until(Invariant invariant, BooleanSupplier condition, Supplier<String> obstacle) {
        for (long ms = 0; !condition.getAsBoolean(); ms += STEP_MS) {
            if (ms >= LIMIT_MS) {
                throw invariant.violation("After " + LIMIT_MS + " ms, " + obstacle.get());
            }
            advance(STEP_MS);
        }
        world.coverage().count(invariant);
    }

    /** As {@link #until(Invariant, BooleanSupplier, Supplier)}, for an event, which must not advance the time. */
    void when(Invariant invariant, BooleanSupplier condition, Supplier<String> obstacle, Runnable then) {
        poll(invariant, condition, obstacle, world.nowMs() + LIMIT_MS, then);
    }

    private void poll(
            Invariant invariant, BooleanSupplier condition, Supplier<String> obstacle, long deadlineMs, Runnable then) {
        if (condition.getAsBoolean()) {
            then.run();
        } else if (world.nowMs() > deadlineMs) {
            throw invariant.violation("After " + LIMIT_MS + " ms, " + obstacle.get());
        } else {
            world.queue().in(SimulatedRun.us(STEP_MS), () -> poll(invariant, condition, obstacle, deadlineMs, then));
        }
    }

    /** Waits for a condition that has a timeout of its own. */
    void until(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            advance(STEP_MS);
        }
    }
}
