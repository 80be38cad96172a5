package dev.balsa.log.segment;

import static dev.balsa.log.io.FileIo.BLOCK_BYTES;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares a file that receives direct and buffered writes with an array. */
class SegmentOutputTest {
    private static final Path DIRECTORY = Path.of("/logs");
    private static final int MAX_FILE_BYTES = 512 << 10;
    private static final int MAX_WRITE_BYTES = 3 * BLOCK_BYTES;

    /** Has room for 32 last blocks. */
    private static final SegmentSettings SETTINGS = SegmentSettings.DEFAULT.withMemory(0, 1 << 20);

    private final CrashFs disk = new CrashFs(1);
    private final ByteBuffer buffer = FileIo.aligned(MAX_WRITE_BYTES + BLOCK_BYTES, BLOCK_BYTES);
    private SplittableRandom random = new SplittableRandom(1);
    private SegmentPool pool = new SegmentPool(disk, SETTINGS);

    SegmentOutputTest() throws IOException {
        disk.createDirectories(DIRECTORY);
        disk.syncDirectory(Path.of("/"));
    }

    private final class Segment {
        final SegmentDirectory directory = new SegmentDirectory(pool, DIRECTORY);
        final Path path;
        final FileHandle file;
        final SegmentOutput output;
        final byte[] expected = new byte[MAX_FILE_BYTES];
        int end;

        Segment(int number) throws IOException {
            path = directory.log(number);
            file = pool.io.create(path);
            output = new SegmentOutput(directory, path, 0);
            disk.syncDirectory(DIRECTORY);
        }

        void append(int length) throws IOException {
            write(end, length, /* isDirect= */ true);
        }

        void write(int position, int length, boolean isDirect) throws IOException {
            // The bytes around the written ones stand for what another log left in the pooled buffer.
            byte[] noise = new byte[buffer.capacity()];
            random.nextBytes(noise);
            int from = position % BLOCK_BYTES;
            buffer.clear().put(0, noise).limit(from + length).position(from);
            System.arraycopy(noise, from, expected, position, length);
            end = Math.max(end, position + length);
            if (isDirect) {
                output.writeDirect(file, buffer, position);
            } else {
                output.write(file, buffer, position);
            }
            assertFalse(buffer.hasRemaining());
        }

        void truncate(int size) throws IOException {
            output.truncate(file, size);
            Arrays.fill(expected, size, end, (byte) 0);
            end = size;
        }

        void assertContent() throws IOException {
            byte[] actual = disk.content(path);
            assertTrue(end <= actual.length && actual.length < end + BLOCK_BYTES, actual.length + " bytes for " + end);
            assertArrayEquals(Arrays.copyOf(expected, actual.length), actual);
        }
    }

    static LongStream seeds() {
        return LongStream.range(0, 100);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aWriteChangesOnlyItsOwnBytesEvenIfThePowerFails(long seed) throws IOException {
        random = new SplittableRandom(seed);
        Segment segment = new Segment(0);
        for (int step = 0; step < 25; step++) {
            segment.file.force();
            byte[] before = Arrays.copyOf(segment.expected, segment.end);
            int position = randomPosition(segment.end);
            int length = randomLength(position);
            segment.write(position, length, random.nextInt(4) > 0);
            segment.assertContent();

            PowerCut cut = PowerCut.random(random, PowerCut.SECTOR_BYTES);
            byte[] left = disk.afterPowerCut(cut, random).content(segment.path);
            for (int at = 0; at < before.length; at++) {
                assertTrue(left[at] == before[at] || (at >= position && at < position + length));
            }
            if (random.nextInt(10) == 0) {
                segment.truncate(Math.max(0, segment.end - random.nextInt(BLOCK_BYTES)));
            }
        }
        assertTrue(pool.directIoBytes() > 0);
    }

    private int randomPosition(int end) {
        return switch (random.nextInt(6)) {
            case 0 -> end + random.nextInt(BLOCK_BYTES);
            case 1 -> Math.max(0, end - random.nextInt(BLOCK_BYTES));
            case 2 -> Math.max(0, end - random.nextInt(MAX_WRITE_BYTES));
            default -> end;
        };
    }

    private int randomLength(int position) {
        return switch (random.nextInt(6)) {
            case 0 -> 2 * BLOCK_BYTES - position % BLOCK_BYTES;
            case 1, 2 -> 1 + random.nextInt(500);
            default -> 1 + random.nextInt(MAX_WRITE_BYTES);
        };
    }

    @Test
    void consecutiveAppendsTakeOneWriteEachAndNoRead() throws IOException {
        Segment segment = new Segment(0);
        for (int i = 0; i < 10; i++) {
            segment.append(5_000);
        }
        assertEquals(10, disk.count(DiskOperation.WRITE));
        assertEquals(0, disk.count(DiskOperation.READ));
        assertEquals(50_000, pool.directIoBytes());
    }

    @Test
    void onlyTheMostRecentSegmentsKeepTheirLastBlock() throws IOException {
        List<Segment> segments = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            segments.add(new Segment(i));
            segments.getLast().append(5_000);
        }
        long before = disk.count(DiskOperation.WRITE);
        for (Segment segment : segments.reversed()) {
            segment.append(5_000);
            segment.assertContent();
        }
        assertEquals(32 + 2 * 8, disk.count(DiskOperation.WRITE) - before);
    }

    @Test
    void aFailedWriteIsNotRepeatedFromMemory() throws IOException {
        Segment segment = new Segment(0);
        segment.append(5_000);
        disk.fail("No space left on device", 1, attempt -> attempt.operation() == DiskOperation.WRITE);
        assertThrows(IOException.class, () -> segment.append(9_000));
        segment.write(5_000, 9_000, /* isDirect= */ true);
        segment.append(100);
        segment.assertContent();
    }

    @Test
    void aClosedSegmentIsNotPaddedAgain() throws IOException {
        Segment segment = new Segment(0);
        segment.append(5_000);
        segment.output.stopDirectIo();
        segment.truncate(5_000);
        assertEquals(1, disk.openHandles());
        segment.write(0, 5_000, /* isDirect= */ true);
        assertEquals(5_000, segment.file.size());
    }

    @Test
    void usesThePageCacheWithoutDirectIo() throws IOException {
        disk.disableDirectIo();
        Segment segment = new Segment(0);
        segment.append(5_000);
        segment.append(5_000);
        segment.assertContent();
        assertEquals(10_000, segment.file.size());
        assertEquals(0, pool.directIoBytes());
        assertEquals(1, disk.count(DiskOperation.OPEN), "attempts");
        assertEquals(1, disk.openHandles());
    }

    @Test
    void aDeletedFileDoesNotFailTheWrite() throws IOException {
        Segment segment = new Segment(0);
        disk.delete(segment.path);
        segment.append(5_000);
        assertEquals(5_000, segment.file.size());
    }

    @Test
    void writesExcludeEachOther() throws IOException {
        List<Segment> segments = new ArrayList<>();
        pool = new SegmentPool(
                new ForwardingFileIo(disk) {
                    @Override
                    protected FileHandle wrap(Path path, FileHandle file) {
                        return new ForwardingFileHandle(file) {
                            @Override
                            public void write(ByteBuffer source, long position) throws IOException {
                                assertTrue(Thread.holdsLock(segments.getFirst().output));
                                super.write(source, position);
                            }
                        };
                    }
                },
                SETTINGS);
        segments.add(new Segment(0));
        segments.getFirst().write(0, 100, /* isDirect= */ false);
        segments.getFirst().append(9_000);
    }
}
