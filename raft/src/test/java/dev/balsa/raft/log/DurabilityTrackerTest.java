package dev.balsa.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.InvariantViolation;
import org.junit.jupiter.api.Test;

class DurabilityTrackerTest {
    private final DurabilityTracker tracker = new DurabilityTracker(10);

    private long write(long upToIndex, long tick) {
        long seq = tracker.nextSeq();
        tracker.trackWrite(seq, upToIndex, tick);
        return seq;
    }

    @Test
    void recoveredEntriesAreDurable() {
        assertEquals(10, tracker.durableIndex());
        assertTrue(tracker.isDurable(0));
        assertEquals(0, tracker.oldestAgeTicks(99));
    }

    @Test
    void acknowledgementsAreCumulative() {
        write(11, 0);
        long second = write(14, 0);
        long third = write(20, 0);
        assertFalse(tracker.isDurable(second));
        assertTrue(tracker.onPersisted(second));
        assertEquals(14, tracker.durableIndex());
        assertTrue(tracker.isDurable(second));
        assertFalse(tracker.isDurable(third));
        assertFalse(tracker.onPersisted(second), "duplicate completion");
        assertEquals(14, tracker.durableIndex());
    }

    /** Append, truncate, append: completing the first write must not mark the replacement entries durable. */
    @Test
    void lateWriteDoesNotCoverTruncatedEntries() {
        long first = write(15, 0);
        tracker.truncateFrom(12);
        long second = write(16, 0);
        tracker.onPersisted(first);
        assertEquals(11, tracker.durableIndex());
        tracker.onPersisted(second);
        assertEquals(16, tracker.durableIndex());
    }

    @Test
    void truncationLowersDurableIndex() {
        tracker.truncateFrom(8);
        assertEquals(7, tracker.durableIndex());
    }

    @Test
    void aWriteGrowsUntilTheIterationEnds() {
        long seq = write(11, 5);
        tracker.trackWrite(seq, 13, 6);
        assertEquals(4, tracker.oldestAgeTicks(9), "age counts from the first call");
        tracker.onPersisted(seq);
        assertEquals(13, tracker.durableIndex());
    }

    @Test
    void reportsAgeOfOldestWrite() {
        long first = write(11, 3);
        write(12, 8);
        assertEquals(7, tracker.oldestAgeTicks(10));
        tracker.onPersisted(first);
        assertEquals(2, tracker.oldestAgeTicks(10));
    }

    @Test
    void resizePreservesOrder() {
        long expected = 10;
        for (int round = 1; round < 40; round++) {
            long first = 0;
            for (int i = 0; i < round; i++) {
                long seq = write(++expected, round);
                first = first == 0 ? seq : first;
            }
            for (int i = 0; i < round; i++) {
                tracker.onPersisted(first + i);
                assertEquals(expected - round + i + 1, tracker.durableIndex());
            }
        }
    }

    @Test
    void rejectsUnknownWrites() {
        long seq = write(11, 0);
        assertThrows(InvariantViolation.class, () -> tracker.onPersisted(seq + 1));
        tracker.nextSeq();
        assertThrows(InvariantViolation.class, () -> tracker.trackWrite(seq, 12, 0), "only the newest may grow");
    }
}
