package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.journal.Journal;
import dev.balsa.testing.Copy;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests that a restarted store defers its first checkpoint. */
class CheckpointAfterStartTest {
    private static final int ENTRY_BYTES = 8 << 10;
    private static final LogStoreSettings LARGE = Copy.of(LogStoreSettings.DEFAULT)
            .with(LogStoreSettings::journalFileBytes, StoreFixture.JOURNAL_FILE_BYTES)
            .with(LogStoreSettings::journalFiles, 16)
            .with(LogStoreSettings::segments, new SegmentSettings(4 << 20, 4 << 10))
            .with(LogStoreSettings::queueBytes, 16L << 20)
            .with(LogStoreSettings::memoryBytes, 4 << 20)
            .with(LogStoreSettings::reserveBytes, 0)
            .build();

    @Test
    void firstCheckpointWaitsForAnotherFullFile() throws IOException {
        StoreFixture fixture = new StoreFixture(LARGE);
        PartitionLog log = fixture.create(1);
        fixture.runUntilIdle();
        int last = 0;
        while (fixture.store().stats().journalFill() < 0.48) {
            last++;
            fixture.fill(log, last, last, ENTRY_BYTES);
        }
        assertEquals(0, fixture.store().stats().checkpoints());

        fixture.kill();
        log = fixture.log(1);
        log.recovered();
        fixture.runUntilIdle();
        assertTrue(fixture.store().stats().journalFill() >= Journal.CHECKPOINT_FILL, "the new file counts as used");
        assertEquals(0, fixture.store().stats().checkpoints());

        fixture.fill(log, last + 1, last + StoreFixture.JOURNAL_FILE_BYTES / ENTRY_BYTES, ENTRY_BYTES);
        assertEquals(1, fixture.store().stats().checkpoints());
    }
}
