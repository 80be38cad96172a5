package dev.balsa.raft.log;

import static dev.balsa.raft.log.TestEntries.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogViewTest {
    private static LogView empty(int cacheBytes) {
        return new LogView(RecoveredLog.empty(Configuration.EMPTY), cacheBytes);
    }

    private static LogView filled(int cacheBytes, int... sizes) {
        LogView log = empty(cacheBytes);
        for (int size : sizes) {
            log.append(entry(log.lastIndex() + 1, 1, size));
        }
        return log;
    }

    private static RecoveredLog recovered(long tailFrom, long lastIndex, long storedIndex) {
        List<Entry> tail = LongStream.rangeClosed(tailFrom, lastIndex)
                .mapToObj(index -> entry(index, 1, 10))
                .toList();
        return new RecoveredLog(
                new HardState(1, null),
                SnapshotMetadata.initial(Configuration.EMPTY),
                List.of(new EntryId(1, 1)),
                List.of(),
                tail,
                lastIndex,
                storedIndex,
                storedIndex,
                null);
    }

    @Test
    void startsEmpty() {
        LogView log = empty(0);
        assertEquals(EntryId.ZERO, log.lastId());
        assertEquals(SnapshotMetadata.initial(Configuration.EMPTY), log.last());
        assertEquals(1, log.firstIndexInMemory());
    }

    /** The entries of term 2 were unreadable at startup. */
    @Test
    void learnsTermsAfterRepair() {
        LogView log = new LogView(
                new RecoveredLog(
                        new HardState(3, null),
                        SnapshotMetadata.initial(Configuration.EMPTY),
                        List.of(new EntryId(1, 1), new EntryId(2, EntryId.UNKNOWN_TERM), new EntryId(4, 3)),
                        List.of(),
                        List.of(entry(4, 3, 10), entry(5, 3, 10)),
                        5,
                        4,
                        4,
                        null),
                0);
        assertFalse(log.isTermKnown(3));
        log.repairTerms(List.of(new EntryId(1, 1), new EntryId(2, 2), new EntryId(4, 3)));
        assertEquals(1, log.termAt(1));
        assertEquals(2, log.termAt(3));
        assertEquals(2, log.firstIndexOfTermAt(3));
        assertEquals(3, log.termAt(4));
        assertThrows(InvariantViolation.class, () -> log.repairTerms(List.of(new EntryId(3, 1))));
    }

    private static SnapshotMetadata snapshot(long index, int term) {
        return new SnapshotMetadata(new EntryId(index, term), 0, Configuration.EMPTY, new byte[0]);
    }

    @Test
    void evictsDownToCacheShare() {
        LogView log = filled(1_000, 10, 10, 10, 10);
        log.onStored(3, 20);
        assertEquals(2, log.firstIndexInMemory());
        log.onStored(4, 0);
        assertEquals(4, log.firstIndexInMemory(), "the newest one stays");
    }

    @Test
    void advancingLogStartKeepsLaterEntries() {
        LogView log = filled(1_000, 10, 10, 10, 10);
        log.onStored(3, Long.MAX_VALUE);
        assertThrows(InvariantViolation.class, () -> log.startAfter(snapshot(4, 1)), "entry is not stored");
        assertThrows(InvariantViolation.class, () -> log.startAfter(snapshot(2, 9)), "wrong term");
        log.startAfter(snapshot(3, 1));
        assertEquals(new EntryId(3, 1), log.base());
        assertEquals(1, log.termAt(4));
        assertThrows(InvariantViolation.class, () -> log.termAt(2));
        assertThrows(InvariantViolation.class, () -> log.startAfter(snapshot(3, 1)), "log start must increase");
        log.truncateFrom(4);
        assertEquals(new EntryId(3, 1), log.last().id());
    }

    @Test
    void resetKeepsOnlySnapshotMetadata() {
        LogView log = filled(1_000, 10, 10, 10, 10);
        log.onStored(2, Long.MAX_VALUE);
        log.resetTo(snapshot(40, 3));
        assertEquals(snapshot(40, 3), log.last());
        assertEquals(40, log.lastIndex());
        assertEquals(3, log.lastTerm());
        assertEquals(41, log.firstIndexInMemory());
        log.onStored(2, Long.MAX_VALUE);
        assertEquals(40, log.storedIndex(), "notification from before the reset is ignored");
        log.append(entry(41, 3, 10));
        assertEquals(41, log.last().id().index());
        assertEquals(1, log.slice(41, 100).size());
    }

    @Test
    void neverEvictsLastStoredEntry() {
        LogView log = filled(0, 10, 10, 10, 10);
        log.onStored(3, Long.MAX_VALUE);
        assertEquals(3, log.firstIndexInMemory());
        log.truncateFrom(4);
        assertEquals(new EntryId(3, 1), log.lastId());
        assertEquals(3, log.last().id().index(), "the last entry is always in memory");
        assertThrows(InvariantViolation.class, () -> log.truncateFrom(3), "stored entries are committed");
    }

    @Test
    void cacheFillsUpToLimit() {
        LogView log = filled(25, 10, 10, 10, 10, 10);
        log.onStored(2, Long.MAX_VALUE);
        assertEquals(1, log.firstIndexInMemory());
        log.onStored(3, Long.MAX_VALUE);
        assertEquals(2, log.firstIndexInMemory());
        log.onStored(5, Long.MAX_VALUE);
        assertEquals(4, log.firstIndexInMemory());
        log.onStored(4, Long.MAX_VALUE);
        assertEquals(4, log.firstIndexInMemory(), "stale notification is ignored");
        assertEquals(1, log.termAt(1), "terms stay");
        assertThrows(InvariantViolation.class, () -> log.onStored(6, Long.MAX_VALUE));
    }

    @Test
    void recoveredEntriesCountAsCached() {
        LogView log = new LogView(recovered(4, 9, 6), 15);
        assertEquals(4, log.firstIndexInMemory());
        log.onStored(6, Long.MAX_VALUE);
        assertEquals(6, log.firstIndexInMemory());
        log.onStored(7, Long.MAX_VALUE);
        assertEquals(7, log.firstIndexInMemory());
    }

    @Test
    void rejectsTailWithoutLastStoredEntry() {
        assertThrows(InvariantViolation.class, () -> new LogView(recovered(7, 9, 6), 0));
        assertEquals(6, new LogView(recovered(6, 9, 6), 0).firstIndexInMemory());
    }

    private static RecoveredLog unreadableAt(RecoveredLog log, long index, int term) {
        return new RecoveredLog(
                log.hardState(),
                log.base(),
                log.terms(),
                log.configurations(),
                log.tail(),
                log.lastIndex(),
                log.storedIndex(),
                log.commitHint(),
                new UnreadableEntry(new EntryId(index, term), new byte[] {7}));
    }

    @Test
    void newestStoredEntryMayBeUnreadable() {
        LogView log = new LogView(unreadableAt(recovered(7, 8, 6), 6, 1), 0);
        assertEquals(7, log.firstIndexInMemory());
        assertEquals(log.get(8), log.last());
        log.truncateFrom(7);
        assertEquals(new UnreadableEntry(new EntryId(6, 1), new byte[] {7}), log.last());
        assertEquals(new EntryId(6, 1), log.lastId());
        log.append(entry(7, 2, 10));
        log.append(entry(8, 2, 10));
        log.onStored(8, Long.MAX_VALUE);
        assertEquals(entry(8, 2, 10).id(), log.last().id());
        assertEquals(8, log.firstIndexInMemory());
    }

    @Test
    void placeholderMustMatchLastStoredEntry() {
        LogView alone = new LogView(unreadableAt(recovered(7, 6, 6), 6, 1), 0);
        assertEquals(new EntryId(6, 1), alone.last().id());
        assertThrows(InvariantViolation.class, () -> new LogView(unreadableAt(recovered(7, 9, 6), 5, 1), 0));
        assertThrows(InvariantViolation.class, () -> new LogView(unreadableAt(recovered(7, 9, 6), 6, 2), 0));
        assertThrows(InvariantViolation.class, () -> new LogView(unreadableAt(recovered(8, 9, 6), 6, 1), 0));
    }

    @Test
    void resetClearsUnreadableEntry() {
        LogView log = new LogView(unreadableAt(recovered(7, 6, 6), 6, 1), 0);
        log.resetTo(snapshot(9, 3));
        assertEquals(snapshot(9, 3), log.last());
    }

    @Test
    void rejectsInconsistentTail() {
        RecoveredLog good = recovered(1, 3, 0);
        RecoveredLog shorter = new RecoveredLog(
                good.hardState(),
                SnapshotMetadata.initial(Configuration.EMPTY),
                good.terms(),
                List.of(),
                good.tail(),
                4,
                0,
                0,
                null);
        assertThrows(InvariantViolation.class, () -> new LogView(shorter, 0));
        RecoveredLog otherTerm = new RecoveredLog(
                good.hardState(),
                SnapshotMetadata.initial(Configuration.EMPTY),
                List.of(new EntryId(1, 1), new EntryId(2, 2)),
                List.of(),
                good.tail(),
                3,
                0,
                0,
                null);
        assertThrows(InvariantViolation.class, () -> new LogView(otherTerm, 0));
    }

    /** A slice has at least one entry and otherwise respects the byte limit. */
    @ParameterizedTest
    @CsvSource({
        "1, 1, 1",
        "1, 10, 1",
        "1, 11, 1",
        "1, 20, 1",
        "1, 30, 2",
        "1, 65, 3",
        "1, 1000, 4",
        "2, 25, 2",
        "4, 1, 4"
    })
    void sliceIsLimitedByBytes(long from, int maxBytes, long expectedLast) {
        LogView log = filled(0, 10, 20, 30, 40);
        List<Entry> slice = log.slice(from, maxBytes);
        assertEquals(from, slice.getFirst().index());
        assertEquals(expectedLast, slice.getLast().index());
        assertEquals(log.range(from, expectedLast), slice);
    }

    @Test
    void rejectsIndexBeyondEnd() {
        LogView log = filled(0, 1, 1);
        assertThrows(InvariantViolation.class, () -> log.termAt(3));
        assertThrows(InvariantViolation.class, () -> log.slice(3, 10));
        assertThrows(InvariantViolation.class, () -> log.append(entry(4, 1)));
        assertEquals(List.of(), log.range(3, 2));
    }

    @Test
    void largeLastEntryLeavesMemoryOnceStored() {
        LogView log = new LogView(recovered(6, 9, 6), 0);
        Entry large = new Entry(10, log.lastTerm(), EntryKind.DATA, new byte[Entry.MAX_RESIDENT_BYTES + 1], null);
        log.append(large);
        log.evictLargeEntry(_ -> new byte[] {7});
        assertEquals(large, log.last());
        log.onStored(10, Long.MAX_VALUE);
        log.evictLargeEntry(_ -> new byte[] {7});
        assertEquals(11, log.firstIndexInMemory());
        assertEquals(new UnreadableEntry(large.id(), new byte[] {7}), log.last());
    }
}
