package dev.balsa.log.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads ahead of sequential readers of uncached data, and bounds the page cache that all such readers occupy together.
 * Files are divided into windows. Those that had to come from the disk replace each other, least recently read first.
 * A window that was cached already is left to the kernel, as are the incomplete one at the end of a file and one
 * that readers keep coming back to.
 *
 * <p>It only gives hints, so a race or a replaced file costs time at worst. Thread-safe.
 */
final class ColdWindows {
    /** Also the size of a read-ahead, behind which a journal write may have to wait in the disk's queue. */
    static final int WINDOW_BYTES = 1 << 20;

    /** Two reads are no sign of a third: compaction reads twice, and the scrubber may precede a consumer. */
    private static final int MAX_MISSES = 2;

    /** Misses are remembered for this many times the budget. */
    private static final int HISTORY_FACTOR = 16;

    /** The page cache. Errors are ignored. */
    interface Pages {
        /** Whether most of the range seems to be cached; true if unknown. */
        boolean isCached(Path path, long position, long bytes);

        /** Starts to read the range, without waiting for it. */
        void prefetch(Path path, long position, long bytes);

        /** Evicts the clean pages of the range. */
        void evict(Path path, long position, long bytes);
    }

    private record Window(Path path, long position) {}

    private final Pages pages;
    private volatile long maxWindows;

    // Least recently read first.
    private final SequencedSet<Window> cold = new LinkedHashSet<>();
    /** Saves asking the kernel on every read. */
    private final SequencedSet<Window> warm = new LinkedHashSet<>();

    private final SequencedMap<Window, Integer> misses = new LinkedHashMap<>();

    ColdWindows(Pages pages) {
        this.pages = pages;
    }

    /** Until this call, all reads are left to the kernel. */
    void setBudget(long bytes) {
        maxWindows = bytes / WINDOW_BYTES;
    }

    /** Must precede the read, after which the range is cached in any case. */
    void beforeRead(Path path, FileHandle file, long position, int bytes) throws IOException {
        if (maxWindows == 0) {
            return;
        }
        for (long start = position - position % WINDOW_BYTES; start < position + bytes; start += WINDOW_BYTES) {
            Window window = new Window(path, start);
            admit(window, file);
            if (continuesColdRead(window) && admit(new Window(path, start + WINDOW_BYTES), file)) {
                pages.prefetch(path, start + WINDOW_BYTES, WINDOW_BYTES);
            }
        }
    }

    /** Whether the window with this position, which has been read, may soon be evicted to keep the budget. */
    synchronized boolean isCold(Path path, long position) {
        return cold.size() >= maxWindows && cold.contains(new Window(path, position - position % WINDOW_BYTES));
    }

    /** Returns whether the window is cold and was not tracked before. */
    private boolean admit(Window window, FileHandle file) throws IOException {
        if (touch(window)) {
            return false;
        }
        boolean isCold = window.position + WINDOW_BYTES <= file.size()
                && !pages.isCached(window.path, window.position, WINDOW_BYTES)
                && countMiss(window) <= MAX_MISSES;
        Window replaced = add(isCold ? cold : warm, window);
        if (isCold && replaced != null) {
            pages.evict(replaced.path, replaced.position, WINDOW_BYTES);
        }
        return isCold;
    }

    /** With so many readers that the previous window is gone, the next one would be evicted unread. */
    private synchronized boolean continuesColdRead(Window window) {
        return cold.contains(new Window(window.path, window.position - WINDOW_BYTES));
    }

    private synchronized int countMiss(Window window) {
        if (misses.size() > HISTORY_FACTOR * maxWindows) {
            misses.pollFirstEntry();
        }
        return misses.merge(window, 1, Integer::sum);
    }

    private synchronized boolean touch(Window window) {
        return (cold.remove(window) && cold.add(window)) || (warm.remove(window) && warm.add(window));
    }

    private synchronized @Nullable Window add(SequencedSet<Window> windows, Window window) {
        windows.add(window);
        return windows.size() > maxWindows ? windows.removeFirst() : null;
    }
}
