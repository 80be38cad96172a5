package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.FileBatch;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads real files, with a manual clock. The tests tagged full depend on the page cache. */
@EnabledOnOs(OS.LINUX)
class SendfileReadTest {
    private static final int LARGE = 150_000;
    private static final int MAX_BYTES = 1 << 20;

    private final NioFileIo disk = new NioFileIo();
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Entry> entries = new ArrayList<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private long nowNanos;
    private boolean rejectsTasks;
    private final SendfileReads reads = new SendfileReads(() -> nowNanos, this::execute, (task, _) -> timers.add(task));

    private SegmentPool pool;
    private SegmentedLog log;
    private Path file;

    @BeforeEach
    void writeLog(@TempDir Path directory) throws IOException {
        pool = new SegmentPool(disk, SegmentSettings.DEFAULT);
        log = SegmentedLog.open(pool, new RaftGroupId(7), directory, SegmentPosition.EMPTY);
        append(LARGE, LARGE, 100, LARGE);
        file = SegmentNames.log(directory, log.end().segmentNumber());
    }

    @AfterEach
    void close() throws IOException {
        reads.close();
        log.close();
        pool.close();
    }

    private void execute(Runnable task) {
        if (rejectsTasks) {
            throw new RejectedExecutionException();
        }
        task.run();
    }

    /** Each batch has two offsets. */
    private void append(int... bodyBytes) throws IOException {
        for (int bytes : bodyBytes) {
            ByteBuffer batch = TestEntries.batch(2, 1_000, bytes, random);
            entries.add(EntryFrame.data(entries.size() + 1, 1, 2L * entries.size(), 2, 1_000, 1_000, batch));
            log.append(List.of(entries.getLast()));
        }
        log.force();
    }

    private List<FileBatch> read(long offset) throws IOException {
        return log.readFromOffset(offset, MAX_BYTES, reads).list().stream()
                .map(entry -> Objects.requireNonNull(entry.inFile()))
                .toList();
    }

    private void advance(long nanos) {
        nowNanos += nanos;
        for (int due = timers.size(); due > 0; due--) {
            timers.remove().run();
        }
    }

    private long positionOf(int number) {
        return log.end().filePosition()
                - entries.stream().skip(number).mapToLong(Entry::sizeBytes).sum();
    }

    private void flip(long position) throws IOException {
        try (FileHandle handle = disk.open(file)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            handle.read(one, position);
            handle.write(one.put(0, (byte) ~one.get(0)).clear(), position);
        }
    }

    private static ByteBuffer bytesOf(FileBatch batch) throws IOException {
        FileChannel channel = batch.beginTransfer();
        if (channel == null) {
            return batch.copy().resultNow();
        }
        assertTrue(batch.mayTransfer());
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeBytes());
        batch.endTransfer(channel.read(bytes, batch.position()));
        return bytes.flip();
    }

    private void assertNothingIsOpen() {
        assertEquals(0, reads.openCount());
    }

    @Test
    void returnsTheSameBatchesAsAnOrdinaryRead() throws IOException {
        append(random.ints(40, 1, 400_000).toArray());
        append(3 << 20, 32 << 10, 40_000);
        int inFile = 0;
        for (int round = 0; round < 300; round++) {
            long offset = random.nextInt(2 * entries.size());
            int maxBytes = random.nextInt(1, 2 << 20);
            try (StoredEntries expected = log.readFromOffset(offset, maxBytes);
                    StoredEntries actual = log.readFromOffset(offset, maxBytes, reads)) {
                assertEquals(expected.list().size(), actual.list().size());
                for (int i = 0; i < actual.list().size(); i++) {
                    StoredEntry entry = actual.list().get(i);
                    FileBatch batch = entry.inFile();
                    assertEquals(expected.list().get(i).header(), entry.header());
                    assertEquals(expected.list().get(i).payload(), batch == null ? entry.payload() : bytesOf(batch));
                    assertTrue(batch == null || (offset % 2 == 0 && batch.recordCount() == 2));
                    inFile += batch == null ? 0 : 1;
                }
            }
        }
        assertTrue(inFile > 100);
        advance(1);
        assertNothingIsOpen();
        assertEquals(0, reads.copiedBytes());
    }

    /** In the entry header, the batch's base offset and leader epoch, the rest of its header, and its records. */
    @ParameterizedTest
    @ValueSource(ints = {2, 30, 64 + 7, 64 + 15, 64 + 45, LARGE})
    void corruptBatchEndsOneReadAndFailsTheNext(int at) throws IOException {
        flip(positionOf(1) + at);
        List<FileBatch> before = read(0);
        assertEquals(1, before.size());
        before.getFirst().discard();
        assertThrows(CorruptEntryException.class, () -> read(2));
        advance(1);
        assertNothingIsOpen();
    }

    @Test
    void truncatedFileIsReportedAsCorrupt() throws IOException {
        try (FileHandle handle = disk.open(file)) {
            handle.truncate(positionOf(1) + 1_000);
        }
        assertThrows(CorruptEntryException.class, () -> read(2));
        advance(1);
        assertNothingIsOpen();
    }

    @Test
    @Tag("full")
    void unsentBatchesOfADeletedFileAreCopiedAndTheFileIsClosed() throws IOException {
        List<FileBatch> batches = read(0);
        batches.getFirst().discard();
        log.close();
        Files.delete(file);
        advance(SendfileReads.WINDOW_NANOS - 1);
        assertFalse(batches.get(1).copy().isDone());
        assertEquals(EntryFrame.payload(entries.get(1)), bytesOf(batches.get(1)));

        advance(1);

        assertNothingIsOpen();
        assertFalse(batches.getFirst().copy().isDone());
        for (int i = 1; i < entries.size(); i++) {
            assertNull(batches.get(i).beginTransfer());
            assertEquals(EntryFrame.payload(entries.get(i)), bytesOf(batches.get(i)));
        }
        assertTrue(timers.isEmpty());
    }

    @Test
    void transferEndsWithTheWindowAndTheCopyIsVerifiedAgain() throws IOException {
        List<FileBatch> batches = read(0);
        FileChannel channel = Objects.requireNonNull(batches.getFirst().beginTransfer());
        flip(positionOf(0) + LARGE);
        log.close();
        rejectsTasks = true;
        advance(SendfileReads.WINDOW_NANOS);
        assertFalse(batches.getFirst().mayTransfer());
        rejectsTasks = false;

        advance(1);

        assertInstanceOf(CorruptEntryException.class, batches.getFirst().copy().exceptionNow());
        assertEquals(EntryFrame.payload(entries.get(1)), bytesOf(batches.get(1)));
        assertTrue(channel.isOpen(), "the sender may be in a system call");
        batches.getFirst().endTransfer(0);
        advance(1);
        assertFalse(channel.isOpen());
        assertNothingIsOpen();
    }

    @Test
    void batchThatTheBrokerEvictedIsVerifiedAgainEvenIfItWasLoadedAgain() throws IOException {
        FileBatch batch = read(0).getFirst();
        assertNotNull(batch.beginTransfer());
        assertTrue(batch.mayTransfer());
        try (FileHandle handle = disk.open(file)) {
            handle.dropPageCache();
        }
        flip(positionOf(0) + LARGE);
        assertEquals(Files.size(file), Files.readAllBytes(file).length);

        assertFalse(batch.mayTransfer());
        assertInstanceOf(CorruptEntryException.class, batch.copy().exceptionNow());
        batch.endTransfer(0);
    }

    @Test
    @Tag("full")
    void transferEndsWhenItsPagesLeaveThePageCache() throws IOException {
        FileBatch batch = read(0).getFirst();
        assertNotNull(batch.beginTransfer());
        advance(SendfileReads.WINDOW_NANOS / 4);
        assertTrue(batch.mayTransfer());
        // Unlike reclaim, this removes the pages on every file system.
        try (FileHandle handle = disk.open(file)) {
            long size = handle.size();
            handle.truncate(0);
            handle.write(ByteBuffer.allocate(1), size);
        }
        advance(SendfileReads.WINDOW_NANOS / 2);
        assertFalse(batch.mayTransfer());
        assertInstanceOf(IOException.class, batch.copy().exceptionNow());
        batch.endTransfer(0);
    }

    @Test
    void readsBeyondTheLimitAreCopied() throws IOException {
        StoredEntries first = log.readFromOffset(0, MAX_BYTES, reads);
        for (int i = 1; i < SendfileReads.MAX_OPEN; i++) {
            read(0);
        }
        assertNull(log.readFromOffset(0, MAX_BYTES, reads).list().getFirst().inFile());
        first.close();
        assertEquals(entries.size(), read(0).size());
        reads.close();
        assertNothingIsOpen();
    }
}
