package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.foreign.Linker;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    void nothingIsMappedWithoutLinuxOrItsFunctions() throws Exception {
        Path path = Files.write(directory.resolve("file"), new byte[10]);
        assertNull(new FileMappings("Mac OS X", Linker.nativeLinker().defaultLookup()).map(path, 0, 10));
        assertNull(new FileMappings("Linux", _ -> Optional.empty()).map(path, 0, 10));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aColdReaderStaysWithinItsBudgetAndAWarmOneEvictsNothing(boolean maps) throws Exception {
        Path path = directory.resolve("file");
        try (FileHandle file = new NioFileIo().create(path)) {
            file.write(ByteBuffer.allocate(64 * SIZE_BYTES), 0);
            file.force();
            readWithSmallBudget(path, maps);
            assertEquals(file.size(), cachedBytes(path));
            file.dropPageCache();
            readWithSmallBudget(path, maps);
            long kept = cachedBytes(path);
            assertTrue(kept <= file.size() / 2, kept + " bytes in memory");
        }
    }

    private static void readWithSmallBudget(Path path, boolean maps) throws IOException {
        PageCache cache = new PageCache();
        ColdWindows windows = new ColdWindows(cache);
        windows.setBudget(4L * SIZE_BYTES);
        ByteBuffer buffer = ByteBuffer.allocate(256 << 10);
        try (FileHandle file = new NioFileHandle(FileChannel.open(path), path, cache, windows)) {
            for (long position = 0; position < file.size(); ) {
                try (MappedRange range = maps ? file.map(position, buffer.capacity()) : null) {
                    boolean isMapped = range != null && range.populate(buffer.capacity());
                    position += isMapped ? buffer.capacity() : file.read(buffer.clear(), position);
                }
            }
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
