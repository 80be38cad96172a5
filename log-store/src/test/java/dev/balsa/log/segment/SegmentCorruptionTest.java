package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests bit flips, lost blocks and lost files: corrupt data is neither truncated nor served, and derived files are
 * rebuilt.
 */
class SegmentCorruptionTest extends CorruptibleLogFixture {
    @Test
    void corrupt_payload_affects_only_its_entry() throws IOException {
        Location location = dataIn(closedFile(2), 3);
        disk.flipBit(location.file(), location.position() + 100, 2);
        assertUnreadable(location);
        reopen();
        assertUnreadable(location);
        long index = location.entry().index();
        assertEquals(index + 1, log.readFromIndex(index + 1, 1).getFirst().index());
        List<Entry> before = log.readFromIndex(index - 1, 100_000);
        assertEquals(List.of(index - 1), before.stream().map(Entry::index).toList());
        long offset = EntryFrame.baseOffset(location.entry());
        assertThrows(CorruptEntryException.class, () -> log.readFromOffset(offset, 1));
    }

    @Test
    void unreported_corrupt_header_affects_at_most_one_index_interval() throws IOException {
        Location location = dataIn(closedFile(2), 2);
        disk.flipBit(location.file(), location.position() + 9, 2);
        reopen();
        assertUnreadable(location);
        int unreadable = 0;
        for (Entry entry : entries) {
            unreadable += isReadable(entry.index()) ? 0 : 1;
        }
        long intervalEntries = locations.values().stream()
                .filter(other -> other.file().equals(location.file())
                        && other.position() >= location.position()
                        && other.position() < location.position() + SETTINGS.indexIntervalBytes() + 700)
                .count();
        assertTrue(unreadable >= 1 && unreadable <= intervalEntries, unreadable + " of " + intervalEntries);
    }

    /** A replica that stalled on these entries would never be repaired, since no corrupt range lists them. */
    @Test
    void entries_after_a_reported_corrupt_header_are_readable() throws IOException {
        CrashFs intact = disk.afterKill();
        for (Location location : locations.values()) {
            if (location.file().equals(closedFile(2))) {
                disk = intact.afterKill();
                disk.flipBit(location.file(), location.position() + 9, 2);
                reopen();
                for (long bytes = 1; bytes > 0; ) {
                    bytes = log.scrub(1 << 20);
                }
                int expected = location.entry().kind() == EntryKind.DATA ? 2 : 1;
                assertEquals(expected, countUnreadable("corrupt " + location));
            }
        }
    }

    @Test
    void log_does_not_open_without_its_oldest_segment() throws IOException {
        Path oldest = loseOldestSegment(closedFile(1));
        CorruptEntryException lost = assertThrows(CorruptEntryException.class, this::reopen);
        assertEquals(oldest, lost.file());
        assertTrue(String.valueOf(lost.getMessage()).contains("start with an empty one"), lost.getMessage());
    }

    @Test
    void log_opens_without_a_segment_below_its_start_offset() throws IOException {
        loseOldestSegment(closedFile(2));
        long start = SegmentNames.number(closedFile(1));
        reopen();
        assertEquals(start, log.startOffset());
        assertEquals(List.of(), log.corruption());
    }

    /** Deletes the first segment, and corrupts everything that describes the second one, which it returns. */
    private Path loseOldestSegment(Path logStart) throws IOException {
        Path oldest = closedFile(1);
        appendControl(ControlKinds.LOG_START, ControlPayload.logStart(SegmentNames.number(logStart)));
        assertTrue(log.retire(SegmentNames.number(oldest), Long.MAX_VALUE, checkpoint.segmentNumber()));
        log.force();
        disk.flipBit(oldest, 30, 1);
        disk.flipBit(SegmentNames.index(DIRECTORY, SegmentNames.number(oldest)), 60, 1);
        disk.flipBit(SegmentNames.manifest(DIRECTORY), 50, 1);
        return oldest;
    }

    @Test
    void corrupt_active_segment_is_reported_not_truncated() throws IOException {
        Path active = activeFile();
        disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
        Location location = dataIn(active, 1);
        disk.flipBit(location.file(), location.position() + 100, 2);
        for (int round = 0; round < 3; round++) {
            reopen();
            assertEquals(checkpoint, log.end());
            long index = location.entry().index();
            CorruptRange range = log.corruption().getFirst();
            assertEquals(1, log.corruption().size());
            assertEquals(active, range.file());
            assertEquals(location.position(), range.position());
            assertEquals(location.position() + location.entry().sizeBytes(), range.endPosition());
            assertEquals(index, range.firstIndex());
            assertEquals(index, range.lastIndex());
            assertUnreadable(location);
            append(40);
            for (Entry entry : entries) {
                assertEquals(entry.index() != index, isReadable(entry.index()), "entry " + entry);
            }
        }
    }

    /** With an append time of 0 the segment would seem decades old and be rolled. */
    @Test
    void segment_with_corrupt_first_entry_has_an_append_time() throws IOException {
        disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
        long before = log.extents().getLast().firstAppendTimeMs();
        Location first = locations.values().stream()
                .filter(location -> location.file().equals(activeFile()))
                .findFirst()
                .orElseThrow();
        disk.flipBit(first.file(), first.position() + 8, 0);
        reopen();
        assertFalse(log.corruption().isEmpty());
        assertTrue(before > 0);
        assertTrue(log.extents().getLast().firstAppendTimeMs() >= before);
    }

    @Test
    void corrupt_entry_header_in_active_segment_is_skipped() throws IOException {
        disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
        Location location = dataIn(activeFile(), 1);
        disk.flipBit(location.file(), location.position() + 17, 0);
        reopen();
        assertEquals(checkpoint, log.end());
        assertEquals(1, log.corruption().size());
        assertEquals(location.entry().index(), log.corruption().getFirst().firstIndex());
        assertEquals(location.entry().index(), log.corruption().getFirst().lastIndex());
        append(30);
        assertTrue(isReadable(entries.size()));
    }

    @Test
    void corrupt_last_entry_keeps_the_log_end() throws IOException {
        disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
        Location last = locations.get((long) entries.size());
        SegmentExtent before = log.extents().getLast();
        disk.flipBit(last.file(), last.position() + 8, 0);
        reopen();
        assertEquals(checkpoint, log.end());
        assertEquals(before, log.extents().getLast());
        assertEquals(entries.size(), log.corruption().getFirst().lastIndex());
        assertFalse(isReadable(entries.size()));
        append(30);
        assertTrue(isReadable(entries.size()));
        assertFalse(isReadable(last.entry().index()));
    }

    @Test
    void truncated_or_missing_active_file_accepts_appends() throws IOException {
        for (long size : new long[] {checkpoint.filePosition() - 70, 30, 0}) {
            disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
            try (FileHandle file = disk.open(activeFile())) {
                file.truncate(size);
            }
            reopen();
            assertEquals(checkpoint, log.end());
            assertFalse(log.corruption().isEmpty());
            long lost = log.end().lastIndex();
            assertFalse(isReadable(lost));
            append(2);
            assertTrue(isReadable(lost + 1));
            locate();
        }
        disk.delete(activeFile());
        reopen();
        assertEquals(checkpoint, log.end());
        append(30);
        assertTrue(isReadable(entries.size()));
    }

    @Test
    void corrupt_active_segment_header_is_reconstructed() throws IOException {
        disk.flipBit(activeFile(), 30, 1);
        reopen();
        assertEquals(1, log.corruption().size());
        assertReadsAll();
        disk.delete(SegmentNames.index(DIRECTORY, checkpoint.segmentNumber()));
        reopen();
        assertReadsAll();
        disk.delete(SegmentNames.manifest(DIRECTORY));
        CorruptEntryException lost = assertThrows(CorruptEntryException.class, this::reopen);
        assertEquals(activeFile(), lost.file());
    }

    @Test
    void a_missing_closed_file_is_reported_and_its_neighbours_are_read() throws IOException {
        Path missing = closedFile(3);
        List<Long> lost = locations.values().stream()
                .filter(location -> location.file().equals(missing))
                .map(location -> location.entry().index())
                .toList();
        disk.delete(missing);
        for (boolean manifest : new boolean[] {true, false}) {
            if (!manifest) {
                disk.delete(SegmentNames.manifest(DIRECTORY));
            }
            reopen();
            assertEquals(checkpoint, log.end());
            CorruptRange range = log.corruption().getFirst();
            assertEquals(lost.getFirst(), range.firstIndex());
            assertEquals(lost.getLast(), range.lastIndex());
            for (Entry entry : entries) {
                assertEquals(!lost.contains(entry.index()), isReadable(entry.index()), "entry " + entry);
            }
        }
        log.force();
        reopen();
        assertEquals(lost.getFirst(), log.corruption().getFirst().firstIndex(), "a new manifest must not hide it");
    }

    @Test
    void lost_manifest_is_rebuilt() throws IOException {
        byte[] before = disk.content(SegmentNames.manifest(DIRECTORY));
        disk.flipBit(SegmentNames.manifest(DIRECTORY), 50, 1);
        reopen();
        assertReadsAll();
        log.force();
        assertArrayEquals(before, disk.content(SegmentNames.manifest(DIRECTORY)));
    }

    @Test
    void lost_index_is_rebuilt_on_demand() throws IOException {
        Path path = SegmentNames.index(
                DIRECTORY, EntryFrame.baseOffset(dataIn(closedFile(2), 0).entry()));
        byte[] before = disk.content(path);
        disk.flipBit(path, 60, 1);
        reopen();
        assertReadsAll();
        log.force();
        assertArrayEquals(before, disk.content(path));
        disk.delete(path);
        reopen();
        assertReadsAll();
        log.force();
        assertArrayEquals(before, disk.content(path));
    }

    @Test
    void survives_loss_of_all_derived_files() throws IOException {
        Map<Path, byte[]> before = disk.contents();
        for (String name : disk.list(DIRECTORY)) {
            if (!name.endsWith(".log")) {
                disk.delete(DIRECTORY.resolve(name));
            }
        }
        reopen();
        assertReadsAll();
        log.force();
        assertArrayEquals(before.get(SegmentNames.manifest(DIRECTORY)), disk.content(SegmentNames.manifest(DIRECTORY)));
        assertEquals(List.of(), log.corruption());
    }

    /** Records may hold entries themselves: a copy of this very log, say. */
    @Test
    void scan_ignores_entries_embedded_in_a_payload() throws IOException {
        disk = new CrashFs(9);
        disk.createDirectories(DIRECTORY);
        entries.clear();
        checkpoint = SegmentPosition.EMPTY;
        reopen();
        List<Entry> forged = List.of(
                TestEntries.noop(1, 1, 0),
                TestEntries.noop(2, 1, 0),
                TestEntries.noop(3, 1, 1),
                TestEntries.noop(4, 1, 1));
        ByteBuffer body = ByteBuffer.allocate(64 * forged.size());
        forged.forEach(entry -> body.put(entry.frame()));
        Entry carrier = TestEntries.dataAround(1, 1, 0, body.array());
        entries.add(carrier);
        entries.add(TestEntries.data(2, 1, 1, 1, 5, 10, random));
        entries.add(TestEntries.data(3, 1, 2, 1, 5, 10, random));
        log.append(entries);
        log.force();
        checkpoint = log.end();
        disk.delete(SegmentNames.index(DIRECTORY, 0));
        int header = new SegmentHeader(GROUP, LogPrefix.EMPTY).encodedBytes();
        disk.flipBit(activeFile(), header + 3, 1);
        reopen();
        assertFalse(isReadable(1));
        assertEquals(1, log.corruption().size());
        assertEquals(1, log.corruption().getFirst().lastIndex());
        assertArrayEquals(
                entries.get(1).frame(), log.readFromIndex(2, 1).getFirst().frame());
        assertArrayEquals(
                entries.get(2).frame(),
                TestEntries.copies(log.readFromOffset(2, 1)).getFirst().frame());
    }

    /** After random corruption of any file, reads are correct or fail, and appends still work. */
    @Test
    void corrupt_data_is_never_served() throws IOException {
        CrashFs intact = disk.afterKill();
        SegmentPosition intactEnd = checkpoint;
        List<Entry> intactEntries = List.copyOf(entries);
        int rejected = 0;
        int unreadable = 0;
        for (int seed = 0; seed < 400; seed++) {
            SplittableRandom chaos = new SplittableRandom(seed);
            disk = intact.afterKill();
            checkpoint = intactEnd;
            entries.clear();
            entries.addAll(intactEntries);
            String context = "seed " + seed + corruptFiles(chaos, 3);
            try {
                reopen();
            } catch (CorruptEntryException headerLost) {
                rejected++;
                continue;
            }
            assertEquals(checkpoint, log.end(), context);
            unreadable += countUnreadable(context);
            append(20);
            assertTrue(isReadable(entries.size()), context);
            reopen();
            assertTrue(isReadable(entries.size()), context);
        }
        assertTrue(rejected < 40, rejected + " logs could not be opened");
        assertTrue(unreadable > 100, "too little corruption for a meaningful test: " + unreadable);
    }

    private int countUnreadable(String context) throws IOException {
        int unreadable = 0;
        for (Entry entry : entries) {
            try {
                Entry read = log.readFromIndex(entry.index(), 1).getFirst();
                assertArrayEquals(entry.frame(), read.frame(), context);
            } catch (CorruptEntryException rejected) {
                unreadable++;
            }
            if (entry.kind() == EntryKind.DATA) {
                try {
                    Entry read = TestEntries.copies(log.readFromOffset(EntryFrame.nextOffset(entry) - 1, 1))
                            .getFirst();
                    assertArrayEquals(entry.frame(), read.frame(), context);
                } catch (CorruptEntryException rejected) {
                    unreadable++;
                }
            }
        }
        return unreadable;
    }

    /**
     * A data entry large enough to corrupt its payload; neither first nor last in its file if {@code skip} is positive.
     */
    private Location dataIn(Path file, int skip) {
        return locations.values().stream()
                .filter(location -> location.file().equals(file)
                        && location.entry().kind() == EntryKind.DATA
                        && location.entry().sizeBytes() > 140)
                .skip(skip)
                .findFirst()
                .orElseThrow();
    }

    private void assertUnreadable(Location location) {
        CorruptEntryException corrupt = assertThrows(
                CorruptEntryException.class,
                () -> log.readFromIndex(location.entry().index(), 1));
        assertEquals(location.file(), corrupt.file());
        assertEquals(location.position(), corrupt.position());
    }
}
