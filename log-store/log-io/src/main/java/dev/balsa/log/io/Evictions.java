package dev.balsa.log.io;

import static dev.balsa.log.io.ColdWindows.WINDOW_BYTES;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Counts the evictions from the page cache that this process causes, by file and window. Ranges share a fixed number
 * of counters, so a count may also change because of another range. Thread-safe.
 */
final class Evictions {
    private static final int COUNTERS = 4096;
    private static final long WHOLE_FILE = -1;

    private final AtomicIntegerArray counts = new AtomicIntegerArray(COUNTERS);

    /** Counts an eviction of any part of the file. */
    void add(Path path) {
        counts.incrementAndGet(counter(path, WHOLE_FILE));
    }

    void add(Path path, long position, long bytes) {
        if (position % WINDOW_BYTES + bytes > WINDOW_BYTES) {
            add(path);
        } else {
            counts.incrementAndGet(counter(path, position / WINDOW_BYTES));
        }
    }

    /** Returns a number that changes with each eviction that overlaps the range. */
    int count(Path path, long position, int bytes) {
        int sum = counts.get(counter(path, WHOLE_FILE));
        for (long window = position / WINDOW_BYTES; window * WINDOW_BYTES < position + bytes; window++) {
            sum += counts.get(counter(path, window));
        }
        return sum;
    }

    private static int counter(Path path, long window) {
        // The names of consecutive segments have close hash codes.
        return Math.floorMod(1009L * path.hashCode() + window, COUNTERS);
    }
}
