package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.journal.JournalDamagedException;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.segment.SegmentSettings;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Large writes go to segments directly, and are as durable there as in the journal; whole blocks past memory, where nobody reads. */
@ParameterizedClass
@ValueSource(booleans = {true, false})
class InPlaceWritesTest {
    private static final int ENTRY_BYTES = 10_000;

    private final StoreRig rig = new StoreRig(new LogStoreSettings(
            StoreRig.JOURNAL_FILE_BYTES, 4, new SegmentSettings(16 << 20, 512), 4L << 20, 1 << 20, 0));
    private final PartitionLog log = rig.create(1);
    private long lastIndex;

    InPlaceWritesTest(boolean servesReaders) throws IOException {
        log.upkeep().serveReaders(servesReaders);
        lastIndex = fillUntilCheckpoint(rig, log, ENTRY_BYTES);
    }

    /** Entries go to the journal until a checkpoint knows the segment. Returns the last index. */
    private static long fillUntilCheckpoint(StoreRig rig, PartitionLog log, int entryBytes) {
        long index = 0;
        while (rig.store().stats().checkpoints() == 0) {
            index++;
            rig.fill(log, index, index, entryBytes);
        }
        return index;
    }

    private Entry append() {
        lastIndex++;
        Entry entry = rig.data(lastIndex, ENTRY_BYTES);
        rig.writer().append(log, rig.write(entry));
        rig.turn();
        assertEquals(lastIndex, rig.listener.durableTicket);
        return entry;
    }

    private static Path segment() {
        return StoreRig.topic(1).resolve("00000000000000000000.log");
    }

    /** What people are told who have the directory verified. */
    private List<String> faults() throws IOException {
        try (StoreInspection inspection = StoreInspection.open(rig.disk, StoreRig.DIRECTORY);
                SegmentInspection segments =
                        inspection.segments(inspection.replicas().getFirst())) {
            return segments.verify();
        }
    }

    /** In the last entry but one. */
    private void killAndDamage() throws IOException {
        byte[] content = rig.disk.content(segment());
        rig.disk = rig.disk.afterKill();
        rig.disk.flipBit(segment(), content.length - ENTRY_BYTES - ENTRY_BYTES / 2, 3);
    }

    @Test
    void theJournalHoldsOnlyWhereTheyAre() throws IOException {
        long before = rig.store().stats().bodyBytes();
        List<Entry> uncommitted = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            uncommitted.add(append());
        }
        long journalBytes = rig.store().stats().bodyBytes() - before;
        assertTrue(journalBytes < ENTRY_BYTES / 2, journalBytes + " bytes in the journal");
        rig.kill();
        List<Entry> tail = rig.log(1).recovered().tail();
        for (int i = 1; i <= 5; i++) {
            assertArrayEquals(
                    uncommitted.get(5 - i).frame(), tail.get(tail.size() - i).frame());
        }
    }

    @Test
    void whatAFrameSaysOfAnotherGroupDoesNotKeepThemInIt() throws IOException {
        long before = rig.store().stats().bodyBytes();
        Entry entry = rig.data(lastIndex + 1, ENTRY_BYTES);
        rig.writer().append(log, rig.write(entry));
        rig.create(2);
        assertEquals(entry.index(), rig.listener.durableTicket);
        long journalBytes = rig.store().stats().bodyBytes() - before;
        assertTrue(journalBytes < ENTRY_BYTES / 2, journalBytes + " bytes in the journal");
        rig.disk = rig.disk.afterPowerCut(rig.random);
        rig.open();
        assertArrayEquals(entry.frame(), rig.log(1).recovered().tail().getLast().frame());
    }

    /** A group's state is written when it has placed as much as a journal file holds, and shares its frame with the next entry. */
    @Test
    void theyStayInAFrameThatHoldsTheStateOfTheirGroup() {
        long before = rig.store().stats().bodyBytes();
        for (int i = 0; i < StoreRig.JOURNAL_FILE_BYTES / ENTRY_BYTES + 3; i++) {
            log.committed(append().index());
        }
        assertEquals(1, (rig.store().stats().bodyBytes() - before) / ENTRY_BYTES, "entries in the journal");
    }

    @Test
    void theyAreNotSyncedAgainBeforeACheckpoint() throws IOException {
        int entryBytes = 512 << 10;
        int entries = 12;
        StoreRig large = new StoreRig(new LogStoreSettings(8 << 20, 3, SegmentSettings.DEFAULT));
        PartitionLog busy = large.create(1);
        long index = fillUntilCheckpoint(large, busy, entryBytes);
        long before = large.disk.count(DiskOperation.FORCE);
        large.fill(busy, index + 1, index + entries, entryBytes);
        assertEquals(2 * entries, large.disk.count(DiskOperation.FORCE) - before, "segment and journal, once each");
    }

    @Test
    void aNewLeaderWritesThroughMemoryWithoutWaitingForACheckpoint() {
        log.upkeep().serveReaders(true);
        log.committed(append().index());
        rig.settle();
        long before = rig.disk.count(DiskOperation.WRITE);
        append();
        assertEquals(2, rig.disk.count(DiskOperation.WRITE) - before, "segment and journal, in one piece each");
    }

    @Test
    void oneThatIsDamagedIsMissedAndNotCutOff() throws IOException {
        append();
        append();
        assertEquals(List.of(), faults());
        killAndDamage();
        List<String> faults = faults();
        assertEquals(1, faults.size(), faults.toString());
        assertTrue(faults.getFirst().contains("entry " + (lastIndex - 1) + ": damaged"), faults.getFirst());
        String refusal = String.valueOf(
                assertThrows(JournalDamagedException.class, rig::open).getMessage());
        assertTrue(refusal.contains("from " + (lastIndex - 1) + " on are damaged"), refusal);
    }

    @Test
    void thoseThatWereTruncatedAreNotMissed() throws IOException {
        append();
        append();
        append();
        Entry other = rig.data(lastIndex - 2, 2, lastIndex - 3, ENTRY_BYTES);
        rig.writer().append(log, new Persist(1_000, other.index(), new HardState(2, null), List.of(other), List.of()));
        rig.turn();
        killAndDamage();
        assertEquals(List.of(), faults());
        rig.open();
        assertArrayEquals(other.frame(), rig.log(1).recovered().tail().getLast().frame());
    }

    @Test
    void theJournalTakesThemWhereASegmentCannotGrow() throws IOException {
        rig.disk.limitBytes(0);
        Entry entry = append();
        assertNull(rig.store().failure());
        rig.disk.limitBytes(Long.MAX_VALUE);
        rig.kill();
        assertArrayEquals(entry.frame(), rig.log(1).recovered().tail().getLast().frame());
    }
}
