package dev.balsa.log.io;

import static dev.balsa.log.io.ColdWindows.WINDOW_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A budget of four windows, and a file of 100 of which those from 50 to 59 are cached. */
class ColdWindowsTest implements ColdWindows.Pages {
    private final List<Long> prefetched = new ArrayList<>();
    private final List<Long> evicted = new ArrayList<>();

    @TempDir
    Path directory;

    @Test
    void aSequentialReaderIsReadAheadOfAndReplacesItsOwnWindows() throws IOException {
        read(0, 1, 1, 2, 3, 4);
        assertEquals(List.of(2L, 3L, 4L, 5L), prefetched);
        assertEquals(List.of(0L, 1L), evicted);
    }

    @Test
    void cachedWindowsAndTheEndOfTheFileAreNeverEvicted() throws IOException {
        read(100, 50, 51, 52, 53, 54, 55, 0, 2, 4, 6, 8);
        assertEquals(List.of(0L), evicted);
        assertEquals(List.of(), prefetched);
    }

    @Test
    void readAheadStopsIfItWouldBeEvictedUnread() throws IOException {
        read(0, 10, 20, 30, 40, 1, 11, 21, 31, 41);
        assertEquals(List.of(), prefetched);
    }

    @Test
    void theThirdScanStaysCached() throws IOException {
        read(LongStream.range(0, 30).map(i -> i % 10 * 2).toArray());
        assertEquals(2 * 10 - 4, evicted.size());
    }

    private void read(long... numbers) throws IOException {
        ColdWindows windows = new ColdWindows(this);
        windows.setBudget(4L * WINDOW_BYTES);
        Path path = directory.resolve("sparse");
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.allocate(10), 100L * WINDOW_BYTES);
            for (long number : numbers) {
                windows.beforeRead(path, file, number * WINDOW_BYTES, 10);
            }
        }
    }

    @Override
    public boolean isCached(Path path, long position, long bytes) {
        return position / WINDOW_BYTES / 10 == 5;
    }

    @Override
    public void prefetch(Path path, long position, long bytes) {
        prefetched.add(position / WINDOW_BYTES);
    }

    @Override
    public void evict(Path path, long position, long bytes) {
        evicted.add(position / WINDOW_BYTES);
    }
}
