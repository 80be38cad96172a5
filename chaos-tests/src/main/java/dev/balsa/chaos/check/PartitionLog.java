package dev.balsa.chaos.check;

import com.carrotsearch.hppc.LongIntHashMap;
import java.util.Arrays;
import java.util.function.LongPredicate;

/** The observed records of one partition by offset. Offsets without an observed record are ignored. */
final class PartitionLog {
    private final String name;
    private final StepCounter steps;
    private final LongIntHashMap recordAt = new LongIntHashMap();
    private long[] sortedOffsets = {};
    /** The number of lower ranks whose record a committed read must return, by rank. */
    private int[] visibleBelow = {};

    private long committedDrainedLine;
    private long drainedEnd = -1;
    private long drainedLine;
    private long acknowledgedCount;

    PartitionLog(String name, StepCounter steps) {
        this.name = name;
        this.steps = steps;
    }

    String name() {
        return name;
    }

    /** The first observation of an offset wins; checkers report conflicting ones. */
    void observe(long offset, int record) {
        steps.add(1);
        recordAt.putIfAbsent(offset, record);
    }

    /**
     * Builds the rank index after the last observation.
     *
     * @param isVisible whether a committed read must return the record at an offset
     */
    void complete(LongPredicate isVisible) {
        sortedOffsets = recordAt.keys().toArray();
        Arrays.sort(sortedOffsets);
        steps.add(sortedOffsets.length);
        visibleBelow = new int[sortedOffsets.length + 1];
        for (int rank = 0; rank < sortedOffsets.length; rank++) {
            visibleBelow[rank + 1] = visibleBelow[rank] + (isVisible.test(sortedOffsets[rank]) ? 1 : 0);
        }
    }

    /** Returns the observed offsets in ascending order. Call after {@link #complete}. */
    long[] offsets() {
        return sortedOffsets;
    }

    int recordAt(long offset) {
        steps.add(1);
        return recordAt.getOrDefault(offset, Records.NONE);
    }

    /** Returns the number of observed offsets below an observed offset. Call after {@link #complete}. */
    private int rank(long offset) {
        int count = sortedOffsets.length;
        steps.add(1);
        long first = sortedOffsets[0];
        if (sortedOffsets[count - 1] - first == count - 1) {
            return (int) (offset - first);
        }
        steps.add(32 - Integer.numberOfLeadingZeros(count));
        return Arrays.binarySearch(sortedOffsets, offset);
    }

    /** Returns the number of records between two observed offsets that a read must return. */
    int countBetween(long fromOffset, long toOffset, boolean readCommitted) {
        int from = rank(fromOffset) + 1;
        int to = rank(toOffset);
        return Math.max(0, readCommitted ? visibleBelow[to] - visibleBelow[from] : to - from);
    }

    /** Returns the next offset that a read must return after an observed one. There must be one. */
    long offsetAfter(long offset, boolean readCommitted) {
        int rank = rank(offset) + 1;
        while (readCommitted && visibleBelow[rank + 1] == visibleBelow[rank]) {
            rank++;
        }
        return sortedOffsets[rank];
    }

    void drainedCommitted(long line) {
        committedDrainedLine = line;
    }

    /** Returns the line at which the final read with read_committed ended, or 0. */
    long committedDrainedLine() {
        return committedDrainedLine;
    }

    void drained(long end, long line) {
        if (end > drainedEnd) {
            drainedEnd = end;
            drainedLine = line;
        }
    }

    boolean isDrained() {
        return drainedEnd >= 0;
    }

    /** Returns the end offset of the final read. */
    long drainedEnd() {
        return drainedEnd;
    }

    long drainedLine() {
        return drainedLine;
    }

    void acknowledged() {
        acknowledgedCount++;
    }

    /** Returns the number of acknowledged sends. */
    long acknowledgedCount() {
        return acknowledgedCount;
    }
}
