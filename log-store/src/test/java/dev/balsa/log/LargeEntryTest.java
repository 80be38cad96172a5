package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries that exceed a journal file, the reserve, or what an idle group may keep in memory. */
class LargeEntryTest {
    private static final int LARGE_BYTES = StoreFixture.JOURNAL_FILE_BYTES * 3 / 2;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void journalTakesEntriesOfAnySize(boolean isPreallocated) throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL.withPreallocatedJournal(isPreallocated));
        PartitionLog log = fixture.create(1);
        for (int index = 1; index <= 20; index++) {
            fixture.fill(log, index, index, index % 2 == 0 ? 8_000 * index : LARGE_BYTES);
            assertEquals(index, log.storedIndex());
        }
        assertTrue(fixture.store().stats().journalFiles() <= StoreFixture.SMALL.journalFiles());
    }

    @Test
    void fullDiskGivesUpSparesAndRestartsWithoutAnotherLargeFile() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog log = fixture.create(1);
        fixture.runUntilIdle();
        fixture.disk.leaveFree(0);
        Entry entry = fixture.data(1, LARGE_BYTES);
        fixture.writer().append(log, fixture.write(entry));
        fixture.store().stepJournal();
        assertNull(fixture.store().failure());
        assertEquals(1, fixture.listener.durableTicket);

        fixture.disk = fixture.disk.afterKill();
        fixture.disk.leaveFree(0);
        fixture.open();
        assertArrayEquals(
                entry.frame(), fixture.log(1).recovered().tail().getLast().frame());
    }

    @Test
    void diskIsFullEarlyEnoughForALargeEntryThatBlocksRetention() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.settings(128 << 10));
        PartitionLog log = fixture.create(1);
        fixture.disk.leaveFree(140 << 20);
        fixture.runUntilIdle();
        log.expectLargeEntry(40 << 20);
        assertEquals(DiskState.Capacity.AVAILABLE, log.diskState().capacity());
        log.expectLargeEntry(50 << 20);
        assertEquals(DiskState.Capacity.RESERVE, log.diskState().capacity());
        fixture.disk.leaveFree(60 << 20);
        fixture.runUntilIdle();
        assertEquals(DiskState.Capacity.FULL, log.diskState().capacity());
        fixture.disk.leaveFree(160 << 20);
        fixture.runUntilIdle();
        assertEquals(DiskState.Capacity.AVAILABLE, log.diskState().capacity());
    }

    @Test
    void recoveryKeepsNoCommittedLargeEntryInMemory() throws IOException {
        StoreFixture fixture = new StoreFixture(Copy.of(StoreFixture.SMALL)
                .with(LogStoreSettings::memoryBytes, 8L << 20)
                .build());
        List<PartitionLog> logs = List.of(fixture.create(1), fixture.create(2));
        fixture.runUntilIdle();
        // Without background work, only a commit hint after the second entry can record that the first is committed.
        for (PartitionLog log : logs) {
            fixture.writer().append(log, fixture.write(fixture.data(1, Entry.MAX_RESIDENT_BYTES)));
            fixture.store().stepJournal();
            log.onCommitted(1);
        }
        fixture.kill();
        RecoveredLog recovered = fixture.log(1).recovered();
        assertEquals(List.of(), recovered.tail());
        assertEquals(1, AppendState.after(recovered.unreadable()).nextOffset());
    }
}
