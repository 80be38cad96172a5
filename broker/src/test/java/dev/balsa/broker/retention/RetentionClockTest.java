package dev.balsa.broker.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.testing.ManualClock;
import org.junit.jupiter.api.Test;

class RetentionClockTest {
    private static final long YEAR_MS = 365L * 24 * 60 * 60 * 1000;

    private final ManualClock systemClock = new ManualClock();
    private final RetentionClock clock = new RetentionClock(systemClock::millis, systemClock);

    @Test
    void itFollowsTheWallClock() {
        for (int i = 0; i < 100; i++) {
            systemClock.advanceMs(i);
            assertEquals(systemClock.millis(), clock.nowMs());
        }
    }

    @Test
    void forwardJumpIsAppliedGradually() {
        long before = clock.nowMs();
        systemClock.setWallMs(before + YEAR_MS);
        assertEquals(before, clock.nowMs());
        systemClock.advanceMs(60_000);
        assertEquals(before + 120_000, clock.nowMs(), "runs at double speed to absorb small corrections");
        systemClock.setWallMs(before + 130_000);
        systemClock.advanceMs(60_000);
        assertEquals(before + 190_000, clock.nowMs());
    }

    @Test
    void backwardJumpPausesClock() {
        long before = clock.nowMs();
        systemClock.setWallMs(before - YEAR_MS);
        systemClock.advanceMs(1_000);
        assertEquals(before, clock.nowMs());
        systemClock.setWallMs(before);
        systemClock.advanceMs(10);
        assertEquals(before + 10, clock.nowMs());
    }
}
