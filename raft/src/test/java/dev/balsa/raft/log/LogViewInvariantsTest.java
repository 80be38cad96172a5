package dev.balsa.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A log of five entries in the terms 1, 1, 2, 2 and 3, of which three are stored. */
class LogViewInvariantsTest {
    private static final List<EntryId> TERMS = List.of(new EntryId(1, 1), new EntryId(3, 2), new EntryId(5, 3));

    private final LogView log = recover(TERMS, /* storedIndex= */ 3);

    private static LogView recover(List<EntryId> terms, long storedIndex) {
        List<Entry> tail = IntStream.rangeClosed(1, 5)
                .mapToObj(index -> new Entry(index, (index + 1) / 2, EntryKind.DATA, new byte[10], null))
                .toList();
        return new LogView(
                new RecoveredLog(
                        new HardState(3, null),
                        SnapshotMetadata.initial(Configuration.EMPTY),
                        terms,
                        List.of(),
                        tail,
                        5,
                        storedIndex,
                        0,
                        null),
                /* cacheBytes= */ 100);
    }

    private static void assertViolation(String message, Executable action) {
        assertEquals(message, assertThrows(InvariantViolation.class, action).getMessage());
    }

    @Test
    void truncationForgetsTheTermsOfItsEntries() {
        log.truncateFrom(5);
        assertEquals(new EntryId(4, 2), log.lastId());
        assertEquals(2, log.termOrUnknown(4));
    }

    @Test
    void storedEntriesAreNotTruncatedAndOthersAreNotDeleted() {
        assertViolation("cannot truncate from index 3: expected an index from 4 to 5", () -> log.truncateFrom(3));
        assertViolation(
                "the new base has index 4, expected a stored index from 1 to 3",
                () -> log.startAfter(new SnapshotMetadata(new EntryId(4, 2), 0, Configuration.EMPTY, new byte[0])));
    }

    @Test
    void indexBeyondTheEndIsAViolation() {
        assertViolation("index 6 is after the end of the log, which is 5", () -> log.matches(6, 3));
        assertViolation("index 6 is beyond the last index 5", () -> log.firstIndexOfTermAt(6));
        assertViolation("stored index 6 is beyond the last index 5", () -> log.onStored(6, 0));
        assertViolation("entry 6 is not in memory, which holds the entries 1 to 5", () -> log.get(6));
        assertViolation(
                "entry index is not contiguous: found 7, expected 6",
                () -> log.append(new Entry(7, 3, EntryKind.DATA, new byte[0], null)));
    }

    @Test
    void inconsistentRecoveryIsAViolation() {
        assertViolation("stored index 6 is beyond the last index 5", () -> recover(TERMS, 6));
        assertViolation(
                "term 1 begins at index 0, expected after the base index 0",
                () -> recover(List.of(new EntryId(0, 1)), 3));
    }

    @Test
    void recoveredStoredEntriesCountTowardTheCache() {
        log.onStored(3, /* shareBytes= */ 20);
        assertEquals(2, log.firstIndexInMemory());
    }

    @Test
    void repairMustAgreeWithTheLastStoredEntry() {
        assertThrows(InvariantViolation.class, () -> log.repairTerms(List.of(new EntryId(1, 1), new EntryId(3, 9))));
    }

    @Test
    void onlyAnEntryAboveTheLimitIsReplacedByAPlaceholder() {
        log.append(new Entry(6, 3, EntryKind.DATA, new byte[Entry.MAX_RESIDENT_BYTES], null));
        log.onStored(6, 0);
        log.evictLargeEntry(_ -> new byte[] {1});
        assertEquals("DATA 6@3", log.last().toString());

        log.append(new Entry(7, 3, EntryKind.DATA, new byte[Entry.MAX_RESIDENT_BYTES + 1], null));
        log.onStored(7, 0);
        log.evictLargeEntry(_ -> new byte[] {1});
        log.onStored(7, 0);
        assertEquals(new UnreadableEntry(new EntryId(7, 3), new byte[] {1}), log.last());
        assertNotEquals(new UnreadableEntry(new EntryId(7, 3), new byte[] {2}), log.last());
    }
}
