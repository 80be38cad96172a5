package dev.balsa.chaos.check;

import com.carrotsearch.hppc.LongIntHashMap;
import java.util.Arrays;

/** The observed records of one partition by offset. Offsets without an observed record are ignored. */
final class PartitionLog {
    private final String name;
    private final StepCounter steps;
    private final LongIntHashMap recordAt = new LongIntHashMap();
    private long[] sortedOffsets = {};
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

    /** Builds the rank index after the last observation. */
    void complete() {
        sortedOffsets = recordAt.keys().toArray();
        Arrays.sort(sortedOffsets);
        steps.add(sortedOffsets.length);
    }

    int recordAt(long offset) {
        steps.add(1);
        return recordAt.getOrDefault(offset, Records.NONE);
    }

    /** Returns the number of observed offsets below an observed offset. Call after {@link #complete}. */
    int rank(long offset) {
        int count = sortedOffsets.length;
        steps.add(1);
        long first = sortedOffsets[0];
        if (sortedOffsets[count - 1] - first == count - 1) {
            return (int) (offset - first);
        }
        steps.add(32 - Integer.numberOfLeadingZeros(count));
        return Arrays.binarySearch(sortedOffsets, offset);
    }

    long offsetOfRank(int rank) {
        return sortedOffsets[rank];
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
