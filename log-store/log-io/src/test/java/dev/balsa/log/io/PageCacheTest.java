package dev.balsa.log.io;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Measures page cache residency with util-linux's {@code fincore}. */
@Tag("full")
@EnabledOnOs(OS.LINUX)
class PageCacheTest {
    private static final int SIZE_BYTES = 1 << 20;

    // Not under /tmp, which may be a tmpfs.
    @TempDir(factory = BuildDirectory.class)
    Path directory;

    @Test
    void syncedPagesAreEvictedAndStayReadable() throws Exception {
        Path path = directory.resolve("file");
        byte[] content = new byte[SIZE_BYTES];
        content[SIZE_BYTES - 1] = 7;
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.wrap(content), 0);
            file.force();
            assertTrue(cachedBytes(path) >= SIZE_BYTES);
            file.dropPageCache();
            assertEquals(0, cachedBytes(path));
            ByteBuffer last = ByteBuffer.allocate(1);
            assertEquals(1, file.read(last, SIZE_BYTES - 1));
            assertEquals(7, last.get(0));
        }
    }

    /** Appending to an uncached page would have to read it from disk first. */
    @Test
    void partialLastPageStaysCached() throws Exception {
        Path path = directory.resolve("file");
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.allocate(SIZE_BYTES + 100), 0);
            file.force();
            file.dropPageCache();
            long kept = cachedBytes(path); // The kernel may use pages larger than 4 KiB.
            assertTrue(kept > 0 && kept < SIZE_BYTES / 2, kept + " bytes in memory");
        }
    }

    /** The journal is read only during recovery, so it should not be cached. */
    @Test
    void directIoBypassesPageCache() throws Exception {
        Path path = directory.resolve("file");
        ByteBuffer content = ByteBuffer.allocateDirect(SIZE_BYTES + FileIo.BLOCK_BYTES)
                .alignedSlice(FileIo.BLOCK_BYTES)
                .limit(SIZE_BYTES);
        NioFileIo disk = new NioFileIo();
        disk.create(path).close();
        try (FileHandle file = disk.openDirect(path)) {
            file.write(content, 0);
            file.force();
            assertEquals(SIZE_BYTES, file.size());
            assertEquals(0, cachedBytes(path));
        }
    }

    @Test
    void writebackPreservesContent() throws Exception {
        Path path = directory.resolve("file");
        byte[] content = new byte[SIZE_BYTES];
        new Random(1).nextBytes(content);
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.wrap(content), 0);
            file.startWriteback();
            file.force();
        }
        assertArrayEquals(content, Files.readAllBytes(path));
    }

    @Test
    void rangeNoticesEvictionsOfItsOwnWindowsAndOfTheWholeFile() throws Exception {
        Path path = Files.write(directory.resolve("file"), new byte[4 * SIZE_BYTES]);
        PageCache cache = new PageCache();
        try (FileChannel channel = FileChannel.open(path)) {
            assertNull(new PageCache("Mac OS X", _ -> Optional.empty()).watch(path, channel, 0, 10));
            CachedRange range = requireNonNull(cache.watch(path, channel, 3 * SIZE_BYTES / 2, SIZE_BYTES));
            cache.evict(path, 0, SIZE_BYTES);
            cache.evict(path, 3 * SIZE_BYTES, SIZE_BYTES);
            assertFalse(range.wasEvicted());
            cache.evict(path, 2 * SIZE_BYTES, SIZE_BYTES);
            assertTrue(range.wasEvicted());

            range = requireNonNull(cache.watch(path, channel, 3 * SIZE_BYTES / 2, SIZE_BYTES));
            cache.drop(path, channel.size());
            assertTrue(range.wasEvicted());
        }
    }

    @Test
    void rangeNoticesADirectWrite() throws Exception {
        Path path = Files.write(directory.resolve("file"), new byte[SIZE_BYTES]);
        NioFileIo io = new NioFileIo();
        try (FileHandle file = io.open(path);
                FileHandle direct = io.openDirect(path)) {
            CachedRange range = requireNonNull(file.watch(0, SIZE_BYTES));
            boolean isDirect = direct.isDirect();
            direct.write(FileIo.aligned(FileIo.BLOCK_BYTES, FileIo.BLOCK_BYTES), SIZE_BYTES - FileIo.BLOCK_BYTES);
            assertEquals(isDirect, range.wasEvicted());
        }
    }

    @Test
    void aColdReaderStaysWithinItsBudgetAndAWarmOneEvictsNothing() throws Exception {
        Path path = directory.resolve("file");
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.allocate(64 * SIZE_BYTES), 0);
            file.force();
            assertEquals(0, readWithSmallBudget(path));
            assertEquals(file.size(), cachedBytes(path));
            file.dropPageCache();
            assertTrue(readWithSmallBudget(path) > 0);
            long kept = cachedBytes(path);
            assertTrue(kept <= file.size() / 2, kept + " bytes in memory");
        }
    }

    /** Returns the number of reads whose bytes could not have been sent from the page cache. */
    private static int readWithSmallBudget(Path path) throws IOException {
        PageCache cache = new PageCache();
        ColdWindows windows = new ColdWindows(cache);
        windows.setBudget(4L * SIZE_BYTES);
        ByteBuffer buffer = ByteBuffer.allocate(256 << 10);
        try (FileHandle file = new NioFileHandle(FileChannel.open(path), path, cache, windows)) {
            int unwatched = 0;
            for (long position = 0; position < file.size(); position += buffer.capacity()) {
                file.read(buffer.clear(), position);
                unwatched += file.watch(position, buffer.capacity()) == null ? 1 : 0;
            }
            return unwatched;
        }
    }

    private static long cachedBytes(Path path) throws IOException {
        Process fincore = new ProcessBuilder("fincore", "--bytes", "--noheadings", "--output", "RES", path.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(fincore.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        return Long.parseLong(output);
    }
}
