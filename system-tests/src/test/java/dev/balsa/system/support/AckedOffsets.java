package dev.balsa.system.support;

import java.util.Arrays;

/** The acknowledged offsets of one key's numbered records. Uses eight bytes per record, to allow long tests. */
final class AckedOffsets {
    private static final long NONE = -1;

    private long[] offsets = {};
    private int count;

    synchronized void acknowledged(int number, long offset) {
        if (number >= offsets.length) {
            int before = offsets.length;
            offsets = Arrays.copyOf(offsets, Math.max(1024, 2 * number));
            Arrays.fill(offsets, before, offsets.length, NONE);
        }
        if (offsets[number] == NONE) {
            count++;
        }
        offsets[number] = offset;
    }

    synchronized int count() {
        return count;
    }

    /** Returns the offsets by record number, with -1 for unacknowledged records. */
    synchronized long[] snapshot() {
        return offsets.clone();
    }
}
