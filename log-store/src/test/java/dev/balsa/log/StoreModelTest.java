package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Checks random store histories against an in-memory model, on a disk that loses unsynced data. Each history crashes
 * many times: during a file operation, between operations, or by a process kill that keeps the page cache until a later
 * power cut.
 *
 * <p>Must detect: a missing frame fsync; acknowledging before it; reusing a file before segments or the checkpoint are
 * durable; a block generation outside the checksum; trusting replayed frames, or freeing files based on them, without
 * rewriting them; truncating at the first bad checksum; storing by a commit index that refers to unwritten entries; a
 * state record that omits the tail.
 */
class StoreModelTest {
    private static final int STEPS = Integer.getInteger("balsa.model.steps", 100_050);
    private static final long FIRST_SEED = Long.getLong("balsa.model.seed", 20_260_101L);
    private static final int STEPS_PER_HISTORY = 150;

    @Test
    void acknowledgedWritesSurviveEveryCrash() {
        int histories = Math.max(1, STEPS / STEPS_PER_HISTORY);
        StoreHistory.Totals totals = new StoreHistory.Totals();
        // Each history depends only on its seed, so they can run in parallel.
        LongStream.range(FIRST_SEED, FIRST_SEED + histories).parallel().forEach(seed -> {
            StoreHistory.Totals own = new StoreHistory.Totals();
            try {
                new StoreHistory(new SplittableRandom(seed), own).run(STEPS_PER_HISTORY);
            } catch (Throwable e) {
                throw new AssertionError(
                        "seed " + seed + " (-Dbalsa.model.seed=" + seed + " -Dbalsa.model.steps=1)", e);
            }
            totals.add(own);
        });
        System.out.println("Model: seeds " + FIRST_SEED + " to " + (FIRST_SEED + histories - 1) + ", " + totals);
        if (histories >= 20) {
            assertTrue(totals.powerCuts > histories, "power cuts");
            assertTrue(totals.kills > histories / 2, "kills");
            assertTrue(totals.checkpoints > histories, "checkpoints");
            assertTrue(totals.drops > histories / 2, "drops");
            assertTrue(totals.truncations > histories, "truncations");
            assertTrue(totals.resets > histories, "log resets");
            assertTrue(totals.retirements > histories, "logs that were shortened");
            assertTrue(totals.copies > histories, "copies");
            assertTrue(totals.cancelledCopies > histories, "cancelled copies");
            assertTrue(totals.directIoFrames > histories, "frames with direct I/O");
            assertTrue(totals.directIoRounds > histories, "background steps with direct I/O");
            assertTrue(totals.tornTails > 0, "torn tails");
            assertEquals(totals.steps, (long) histories * STEPS_PER_HISTORY);
        }
    }
}
