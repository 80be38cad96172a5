package dev.balsa.log.schedule;

import static dev.balsa.log.schedule.BackgroundTask.CATCH_UP;
import static dev.balsa.log.schedule.BackgroundTask.COMPACTION;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** The shares of background work, in simulated time that overflows during each test. */
class BackgroundSchedulerTest {
    private static final long MS = 1_000_000;

    private long nowNanos = Long.MAX_VALUE - 2 * MS;
    private final BackgroundScheduler scheduler = new BackgroundScheduler(() -> nowNanos);

    @Test
    void workRunsAtFullSpeedWithoutWrites() {
        write();
        nowNanos += 100 * MS;
        assertEquals(1, share(() -> {}, COMPACTION), 0.01);
    }

    @Test
    void workGetsAThirdBesideWrites() {
        assertEquals(1 / 3.0, share(this::write, COMPACTION), 0.01);
    }

    @Test
    void workGetsAnEighthIfTheJournalIsNeverIdle() {
        scheduler.beginWrite();
        assertEquals(1 / 8.0, share(() -> {}, COMPACTION), 0.01);
    }

    @Test
    void tasksDivideTheShare() {
        assertEquals(1 / 6.0, share(this::write, COMPACTION, CATCH_UP), 0.01);
    }

    @Test
    void concurrentStepsAddUpAndBufferedBytesCostTime() {
        write();
        scheduler.onStep(CATCH_UP, nowNanos, 1_000_000, false);
        scheduler.onStep(CATCH_UP, nowNanos, 1_000_000, false);
        assertEquals(6 * MS, scheduler.delayNanos(CATCH_UP));
        assertEquals(6 * MS, scheduler.delayNanos(CATCH_UP));
        assertEquals(0, scheduler.delayNanos(CATCH_UP, 6 * MS));
        assertEquals(6 * MS, scheduler.usage(CATCH_UP).yieldedNanos());
    }

    @Test
    void aPauseIsNeverTooShortForATimer() {
        write();
        scheduler.onStep(CATCH_UP, nowNanos, 100, false);
        assertEquals(0, scheduler.delayNanos(CATCH_UP));
    }

    @Test
    void urgentStepsCannotStarveTheOthers() {
        write();
        scheduler.onStep(CATCH_UP, nowNanos - MS, 0, true);
        assertEquals(0, scheduler.delayNanos(CATCH_UP));
        assertEquals(new BackgroundScheduler.Usage(0, MS, 0), scheduler.usage(CATCH_UP));
    }

    @Test
    void thePauseAfterAStalledStepIsBounded() {
        scheduler.beginWrite();
        scheduler.onStep(CATCH_UP, nowNanos - 60_000 * MS, 0, false);
        nowNanos += 500 * MS;
        assertEquals(0, scheduler.delayNanos(CATCH_UP));
    }

    private void write() {
        scheduler.beginWrite();
        scheduler.endWrite();
    }

    /** Runs steps of 1 ms for a second, and returns the last task's share of the time. */
    private double share(Runnable foreground, BackgroundTask... tasks) {
        for (int i = 0; i < 1_000; i++) {
            foreground.run();
            var due = Arrays.stream(tasks)
                    .filter(task -> scheduler.delayNanos(task) == 0)
                    .findFirst();
            nowNanos += MS;
            due.ifPresent(task -> scheduler.onStep(task, nowNanos - MS, 0, false));
        }
        return scheduler.usage(tasks[tasks.length - 1]).pacedNanos() / 1e9;
    }
}
