package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Checks random histories of a data directory with several journals, on a disk that loses unsynced data. */
class JournalsModelTest {
    private static final int HISTORIES = Integer.getInteger("balsa.model.histories", 150);
    private static final long FIRST_SEED = Long.getLong("balsa.model.seed", 20_260_101L);

    @Test
    void dropIsAtomicAcrossAKillAndAPowerCutDuringRecovery() {
        for (int seed = 0; seed < 24; seed++) {
            assertEquals("", new InterruptedDropProbe().apply(seed), "seed " + seed);
        }
    }

    @Test
    void groupsSurviveEveryCrashAndEveryChangeOfTheJournalCount() {
        Map<JournalsHistory.Event, Integer> totals = new ConcurrentSkipListMap<>();
        LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES).parallel().forEach(seed -> {
            try {
                new JournalsHistory(seed).run().forEach((event, count) -> totals.merge(event, count, Integer::sum));
            } catch (Throwable e) {
                throw new AssertionError(
                        "seed " + seed + " (-Dbalsa.model.seed=" + seed + " -Dbalsa.model.histories=1)", e);
            }
        });
        System.out.println("Model: seeds " + FIRST_SEED + " to " + (FIRST_SEED + HISTORIES - 1) + ", " + totals);
        if (HISTORIES >= 20) {
            for (JournalsHistory.Event event : JournalsHistory.Event.values()) {
                assertTrue(totals.getOrDefault(event, 0) > HISTORIES / 2, event::toString);
            }
        }
    }
}
