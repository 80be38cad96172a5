package dev.balsa.broker.partition.compaction;

import java.util.Arrays;

/**
 * Gives the records of a dirty range ascending positions in a bit set. Positions advance like offsets, except that long
 * gaps are shortened, so that the number of passes over a mirrored log depends on its records and not on its offsets.
 * Not thread-safe.
 */
final class RecordPositions {
    static final int FULL = -1;

    /** The largest distance between two records. It lets the runs take at most one bit per position. */
    private static final int MAX_DISTANCE = Long.SIZE + Integer.SIZE;

    private final int capacity;

    // The first record of each run, within which positions advance like offsets.
    private long[] runOffsets = new long[1];
    private int[] runPositions = new int[1];

    private int runs;
    private long lastOffset;
    private int lastPosition = -1;

    RecordPositions(int capacity) {
        this.capacity = capacity;
    }

    long heapBytes() {
        return (long) runOffsets.length * (Long.BYTES + Integer.BYTES);
    }

    /** Returns the position of the next record, or {@link #FULL}. The first record gets 0. */
    int add(long offset) {
        long distance = offset - lastOffset;
        int position = runs == 0 ? 0 : lastPosition + (int) Math.min(distance, MAX_DISTANCE);
        if (position >= capacity) {
            return FULL;
        }
        if (runs == 0 || distance > MAX_DISTANCE) {
            if (runs == runOffsets.length) {
                runOffsets = Arrays.copyOf(runOffsets, Math.min(2 * runs, capacity / MAX_DISTANCE + 1));
                runPositions = Arrays.copyOf(runPositions, runOffsets.length);
            }
            runOffsets[runs] = offset;
            runPositions[runs++] = position;
        }
        lastOffset = offset;
        lastPosition = position;
        return position;
    }

    /** Returns a position above those of the records before this offset, and at most that of the next record. */
    int positionOf(long offset) {
        int run = floor(Arrays.binarySearch(runOffsets, 0, runs, offset));
        if (run < 0) {
            return 0;
        }
        int endPosition = run + 1 < runs ? runPositions[run + 1] : lastPosition + 1;
        return (int) Math.min(endPosition, runPositions[run] + (offset - runOffsets[run]));
    }

    /** Returns the offset of the record at this position. */
    long offsetAt(int position) {
        int run = floor(Arrays.binarySearch(runPositions, 0, runs, position));
        return runOffsets[run] + position - runPositions[run];
    }

    private static int floor(int searchResult) {
        return searchResult >= 0 ? searchResult : -searchResult - 2;
    }
}
