package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TickScheduleTest {
    private static final long TICK = 50;

    @Test
    void limitsCatchUpTicks() {
        // The clock may be negative and pass zero, as System.nanoTime does.
        TickSchedule ticks = new TickSchedule(TICK, 3, -40);
        assertEquals(0, ticks.due(9));
        assertEquals(1, ticks.due(10));
        assertEquals(0, ticks.due(59));
        assertEquals(2, ticks.due(110));
        assertFalse(ticks.pollPause());
        assertEquals(1, ticks.due(10_000));
        assertTrue(ticks.pollPause());
        assertEquals(0, ticks.due(10_009), "dropped ticks are not replayed");
        assertEquals(1, ticks.due(10_010));
        assertEquals(10_060, ticks.nextNanos());
    }

    /** Otherwise a follower's 20 ticks could end before the lease, which the leader takes to last 19. */
    @Test
    void ticksMissedBeforeAnEventAreNotReplayedAfterIt() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        ticks.onEventsProcessed(399, false);
        assertEquals(1, ticks.due(399));
        assertEquals(0, ticks.due(448));
        assertEquals(1, ticks.due(449));
    }

    @Test
    void backlogGetsAsMuchTimeAsASlowTickTook() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        assertEquals(1, ticks.due(50));
        ticks.advance(50);
        ticks.onTicksDone(350);
        ticks.onEventsProcessed(649, true);
        assertEquals(0, ticks.due(649));
        assertEquals(1, ticks.due(650));
    }

    @Test
    void recordsTickTimes() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 7);
        assertEquals(7, ticks.nanosOf(0));
        for (int i = 1; i <= 2000; i++) {
            ticks.advance(i * TICK);
        }
        assertEquals(2000 * TICK, ticks.nanosOf(2000));
        assertEquals(1000 * TICK, ticks.nanosOf(1000));
        assertTrue(ticks.isInHistory(2000));
        assertFalse(ticks.isInHistory(2001));
        assertFalse(ticks.isInHistory(900), "overwritten since");
        assertFalse(ticks.isInHistory(-1));
    }

    @Test
    void deferredTicksAreNotDropped() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        assertEquals(2 * TICK, ticks.deferUntil(2));
        assertEquals(5 * TICK, ticks.deferUntil(Long.MAX_VALUE));

        assertEquals(5, ticks.due(5 * TICK));
        assertEquals(1, ticks.due(100 * TICK));
    }

    @Test
    void delayBeyondTheCatchUpLimitIsAPause() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        assertEquals(3, ticks.due(3 * TICK));
        ticks.onEventsProcessed(7 * TICK - 1, false);
        assertFalse(ticks.pollPause());
        ticks.onEventsProcessed(10 * TICK - 1, false);
        assertTrue(ticks.pollPause());
        assertFalse(ticks.hasBacklog());
    }

    @Test
    void pauseKeepsTheDeferredTicks() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        ticks.deferUntil(3);
        assertEquals(3, ticks.due(100 * TICK));
    }

    @Test
    void lagIsReportedOnceForEveryThreeTicks() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        assertEquals(
                List.of(3, 6, 9),
                IntStream.rangeClosed(1, 10)
                        .filter(i -> ticks.pollLag(i * TICK))
                        .boxed()
                        .toList());
    }

    @Test
    void overwrittenTickStartsNoLease() {
        TickSchedule ticks = new TickSchedule(TICK, 3, 0);
        for (int i = 1; i < 1024; i++) {
            ticks.advance(i * TICK);
        }
        assertTrue(ticks.isInHistory(0));
        ticks.advance(1024 * TICK);
        assertFalse(ticks.isInHistory(0));
    }
}
