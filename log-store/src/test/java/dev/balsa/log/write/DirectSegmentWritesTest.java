package dev.balsa.log.write;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.StoreFixture;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.journal.CorruptJournalException;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.store.StoreInspection;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that direct-to-segment writes are as durable as journal writes. */
class DirectSegmentWritesTest {
    private static final int ENTRY_BYTES = 10_000;

    private final StoreFixture fixture = new StoreFixture(Copy.of(LogStoreSettings.DEFAULT)
            .with(LogStoreSettings::journalFileBytes, StoreFixture.JOURNAL_FILE_BYTES)
            .with(LogStoreSettings::segments, new SegmentSettings(16 << 20, 512))
            .with(LogStoreSettings::queueBytes, 4L << 20)
            .with(LogStoreSettings::memoryBytes, 1 << 20)
            .with(LogStoreSettings::reserveBytes, 0)
            .build());
    private final PartitionLog log = fixture.create(1);
    private long lastIndex;

    DirectSegmentWritesTest() throws IOException {
        lastIndex = fillUntilCheckpoint(fixture, log, ENTRY_BYTES);
    }

    /** Appends until a checkpoint covers the segment, which enables direct writes. Returns the last index. */
    private static long fillUntilCheckpoint(StoreFixture fixture, PartitionLog log, int entryBytes) {
        long index = 0;
        while (fixture.store().stats().checkpoints() == 0) {
            index++;
            fixture.fill(log, index, index, entryBytes);
        }
        return index;
    }

    private Entry append() {
        lastIndex++;
        Entry entry = fixture.data(lastIndex, ENTRY_BYTES);
        fixture.writer().append(log, fixture.write(entry));
        fixture.step();
        assertEquals(lastIndex, fixture.listener.durableTicket);
        return entry;
    }

    private static Path segment() {
        return StoreFixture.topic(1).resolve("00000000000000000000.log");
    }

    /** The problems that offline verification reports. */
    private List<String> problems() throws IOException {
        try (StoreInspection inspection = StoreInspection.open(fixture.disk, StoreFixture.DIRECTORY);
                SegmentInspection segments =
                        inspection.segments(inspection.replicas().getFirst())) {
            return segments.verify();
        }
    }

    /** Corrupts the second-to-last entry. */
    private void killAndCorrupt() throws IOException {
        byte[] content = fixture.disk.content(segment());
        fixture.disk = fixture.disk.afterKill();
        fixture.disk.flipBit(segment(), content.length - ENTRY_BYTES - ENTRY_BYTES / 2, 3);
    }

    @Test
    void journalHoldsOnlyReferences() throws IOException {
        long before = fixture.store().stats().bodyBytes();
        List<Entry> uncommitted = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            uncommitted.add(append());
        }
        long journalBytes = fixture.store().stats().bodyBytes() - before;
        assertTrue(journalBytes < ENTRY_BYTES / 2, journalBytes + " bytes in the journal");
        fixture.kill();
        List<Entry> tail = fixture.log(1).recovered().tail();
        for (int i = 1; i <= 5; i++) {
            assertArrayEquals(
                    uncommitted.get(5 - i).frame(), tail.get(tail.size() - i).frame());
        }
    }

    @Test
    void otherGroupsControlRecordAllowsDirectWrite() throws IOException {
        long before = fixture.store().stats().bodyBytes();
        Entry entry = fixture.data(lastIndex + 1, ENTRY_BYTES);
        fixture.writer().append(log, fixture.write(entry));
        fixture.create(2);
        assertEquals(entry.index(), fixture.listener.durableTicket);
        long journalBytes = fixture.store().stats().bodyBytes() - before;
        assertTrue(journalBytes < ENTRY_BYTES / 2, journalBytes + " bytes in the journal");
        fixture.disk = fixture.disk.afterPowerCut(fixture.random);
        fixture.open();
        assertArrayEquals(
                entry.frame(), fixture.log(1).recovered().tail().getLast().frame());
    }

    /**
     * A state record is written after one journal file's worth of direct writes, and shares its frame with the next
     * entry.
     */
    @Test
    void ownStateRecordKeepsEntriesInFrame() {
        long before = fixture.store().stats().bodyBytes();
        for (int i = 0; i < StoreFixture.JOURNAL_FILE_BYTES / ENTRY_BYTES + 3; i++) {
            log.onCommitted(append().index());
        }
        assertEquals(1, (fixture.store().stats().bodyBytes() - before) / ENTRY_BYTES, "entries in the journal");
    }

    @Test
    void directEntriesAreNotResyncedBeforeCheckpoint() throws IOException {
        int entryBytes = 512 << 10;
        int entries = 12;
        StoreFixture large = new StoreFixture(new LogStoreSettings(8 << 20, 3, SegmentSettings.DEFAULT));
        PartitionLog busy = large.create(1);
        long index = fillUntilCheckpoint(large, busy, entryBytes);
        long before = large.disk.count(DiskOperation.FORCE);
        large.fill(busy, index + 1, index + entries, entryBytes);
        assertEquals(2 * entries, large.disk.count(DiskOperation.FORCE) - before, "segment and journal, once each");
    }

    @Test
    void anAppendIsOneWriteToEachFile() {
        log.onCommitted(append().index());
        fixture.runUntilIdle();
        long before = fixture.disk.count(DiskOperation.WRITE);
        append();
        assertEquals(2, fixture.disk.count(DiskOperation.WRITE) - before, "one write each to segment and journal");
    }

    @Test
    void onlyALogWithoutReadersUsesDirectIo() throws IOException {
        assertEquals(0, directIoBytesOfAnAppend());
        log.setServesReaders(false);
        directIoBytesOfAnAppend();
        directIoBytesOfAnAppend();
        assertEquals(fixture.data(1, ENTRY_BYTES).sizeBytes(), directIoBytesOfAnAppend());
        assertEquals(List.of(), problems());
        log.setServesReaders(true);
        directIoBytesOfAnAppend();
        assertEquals(0, directIoBytesOfAnAppend());
    }

    private long directIoBytesOfAnAppend() throws IOException {
        long before = fixture.store().stats().directIoBytes();
        Entry entry = append();
        log.onCommitted(entry.index());
        fixture.runUntilIdle();
        assertArrayEquals(entry.frame(), log.read(entry.index(), 1).getFirst().frame());
        return fixture.store().stats().directIoBytes() - before;
    }

    @Test
    void corruptDirectEntryFailsRecovery() throws IOException {
        append();
        append();
        assertEquals(List.of(), problems());
        killAndCorrupt();
        List<String> problems = problems();
        assertEquals(1, problems.size(), problems.toString());
        assertTrue(problems.getFirst().contains("entry " + (lastIndex - 1) + ": corrupt"), problems.getFirst());
        String rejection = String.valueOf(
                assertThrows(CorruptJournalException.class, fixture::open).getMessage());
        assertTrue(rejection.contains("from " + (lastIndex - 1) + " on are corrupt"), rejection);
    }

    @Test
    void truncatedDirectEntriesAreNotRequired() throws IOException {
        append();
        append();
        append();
        Entry other = fixture.data(lastIndex - 2, 2, lastIndex - 3, ENTRY_BYTES);
        fixture.writer()
                .append(log, new Persist(1_000, other.index(), new HardState(2, null), List.of(other), List.of()));
        fixture.step();
        killAndCorrupt();
        assertEquals(List.of(), problems());
        fixture.open();
        assertArrayEquals(
                other.frame(), fixture.log(1).recovered().tail().getLast().frame());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void fallsBackToJournalOnFullDisk(boolean servesReaders) throws IOException {
        log.setServesReaders(servesReaders);
        log.onCommitted(append().index());
        fixture.runUntilIdle();
        fixture.disk.limitBytes(0);
        Entry entry = append();
        assertNull(fixture.store().failure());
        fixture.disk.limitBytes(Long.MAX_VALUE);
        fixture.kill();
        assertArrayEquals(
                entry.frame(), fixture.log(1).recovered().tail().getLast().frame());
    }
}
