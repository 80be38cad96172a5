package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.schedule.BackgroundTask;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Checkpoints and scrubbing when the scheduler has no time for them. */
class YieldingTest {
    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
    private PartitionLog log = fixture.create(1);
    private long lastIndex;

    YieldingTest() throws IOException {}

    @Test
    void checkpointsYieldButWritesNeverWaitForThem() {
        writeWithoutTimeFor(BackgroundTask.CHECKPOINT, 500);
        assertTrue(fixture.scheduler.usage(BackgroundTask.CHECKPOINT).yieldedNanos() > 0);
        assertEquals(500, log.storedOffset());
    }

    @Test
    void scrubbingYieldsUnlessAReadHasFailed() throws IOException {
        writeWithoutTimeFor(BackgroundTask.SCRUB, 200);
        fixture.kill();
        log = fixture.log(1);
        log.recovered();
        fixture.disk.flipBit(StoreFixture.topic(1).resolve("00000000000000000000.log"), 600, 1);
        writeWithoutTimeFor(BackgroundTask.SCRUB, 20);
        assertTrue(fixture.corruption().isEmpty());

        assertThrows(IOException.class, () -> log.readFromOffset(0, 1));
        writeWithoutTimeFor(BackgroundTask.SCRUB, 20);
        assertFalse(fixture.corruption().isEmpty());
    }

    private void writeWithoutTimeFor(BackgroundTask task, int entries) {
        for (int i = 0; i < entries; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(++lastIndex, 1_000)));
            log.onCommitted(lastIndex);
            fixture.store().stepJournal();
            fixture.scheduler.beginWrite();
            fixture.scheduler.endWrite();
            fixture.scheduler.onStep(task, fixture.scheduler.nanos(), 1 << 30, false);
            fixture.step();
        }
    }
}
