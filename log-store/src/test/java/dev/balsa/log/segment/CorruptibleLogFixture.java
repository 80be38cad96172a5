package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;

/** Base class for corruption tests: a log of several segments and the entries written to it. */
abstract class CorruptibleLogFixture {
    static final RaftGroupId GROUP = new RaftGroupId(7);
    static final Path DIRECTORY = Path.of("/data/logs-0");
    static final SegmentSettings SETTINGS = Copy.of(SegmentSettings.DEFAULT)
            .with(SegmentSettings::segmentBytes, 2_500)
            .with(SegmentSettings::indexIntervalBytes, 300)
            .with(SegmentSettings::maxOpenFiles, 4)
            .with(SegmentSettings::indexCacheBytes, 1 << 20)
            .with(SegmentSettings::indexFlushBytes, 500)
            .build();
    /** Ends in the middle of a segment, so that tests find entries to corrupt in the active one. */
    static final int COUNT = 147;

    record Location(Path file, long position, Entry entry) {}

    final SplittableRandom random = new SplittableRandom(21);
    final List<Entry> entries = new ArrayList<>();
    final Map<Long, Location> locations = new TreeMap<>();
    CrashFs disk = new CrashFs(5);
    SegmentPosition checkpoint = SegmentPosition.EMPTY;
    SegmentedLog log;

    @BeforeEach
    void writeLog() throws IOException {
        disk.createDirectories(DIRECTORY);
        reopen();
        append(COUNT);
        locate();
    }

    /** Returns a description of the changes. */
    String corruptFiles(SplittableRandom chaos, int max) throws IOException {
        StringBuilder description = new StringBuilder();
        for (int i = 0; i < 1 + chaos.nextInt(max); i++) {
            description.append("; ").append(corruptRandomFile(chaos));
        }
        return description.toString();
    }

    private String corruptRandomFile(SplittableRandom chaos) throws IOException {
        List<String> names = disk.list(DIRECTORY);
        Path path = DIRECTORY.resolve(names.get(chaos.nextInt(names.size())));
        byte[] content = disk.content(path);
        int position = chaos.nextInt(content.length + 1);
        int length = Math.min(content.length - position, 1 + chaos.nextInt(700));
        int kind = length == 0 ? 4 : chaos.nextInt(5);
        switch (kind) {
            case 0, 1 -> disk.flipBit(path, position, chaos.nextInt(8));
            case 2 -> disk.corrupt(path, position, new byte[length]);
            case 3 -> {
                int from = chaos.nextInt(content.length - length + 1);
                disk.corrupt(path, position, Arrays.copyOfRange(content, from, from + length));
            }
            default -> {
                try (FileHandle file = disk.open(path)) {
                    file.truncate(position);
                }
            }
        }
        return "corruption " + kind + " in " + path + " at " + position + ", " + length + " bytes";
    }

    void append(int count) throws IOException {
        List<Entry> more = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Entry last = entries.isEmpty() ? null : entries.getLast();
            Entry next = TestEntries.next(
                    entries.size() + 1,
                    last == null ? 0 : last.term(),
                    last == null ? 0 : EntryFrame.nextOffset(last),
                    1_000 + entries.size(),
                    300,
                    random);
            entries.add(next);
            more.add(next);
        }
        write(more);
    }

    void appendControl(EntryKind kind, byte[] payload) throws IOException {
        Entry last = entries.getLast();
        Entry next = EntryFrame.control(
                kind, last.index() + 1, last.term(), EntryFrame.nextOffset(last), 1_000 + entries.size(), payload);
        entries.add(next);
        write(List.of(next));
    }

    private void write(List<Entry> more) throws IOException {
        log.append(more);
        log.force();
        checkpoint = log.end();
    }

    void reopen() throws IOException {
        log = SegmentedLog.open(new SegmentPool(disk, SETTINGS), GROUP, DIRECTORY, checkpoint);
    }

    void locate() throws IOException {
        locations.clear();
        for (String name : disk.list(DIRECTORY)) {
            Path path = DIRECTORY.resolve(name);
            if (name.endsWith(".log")) {
                ByteBuffer bytes = ByteBuffer.wrap(disk.content(path));
                int at;
                try {
                    at = ChecksumEnvelope.claimedLength(bytes);
                    while (at < bytes.limit()) {
                        EntryHeader header = EntryHeader.read(bytes, at);
                        locations.put(header.index(), new Location(path, at, entries.get((int) header.index() - 1)));
                        at += header.lengthBytes();
                    }
                } catch (CorruptMetadataException | CorruptEntryException corrupt) {
                    continue;
                }
            }
        }
    }

    Path closedFile(int number) {
        return DIRECTORY.resolve(disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(".log"))
                .toList()
                .get(number));
    }

    Path activeFile() {
        return SegmentNames.log(DIRECTORY, checkpoint.segmentNumber());
    }

    boolean isReadable(long index) throws IOException {
        try {
            Entry read = log.readFromIndex(index, 1).getFirst();
            assertArrayEquals(entries.get((int) index - 1).frame(), read.frame());
            return true;
        } catch (CorruptEntryException corrupt) {
            return false;
        }
    }

    void assertReadsAll() throws IOException {
        for (Entry entry : entries) {
            assertTrue(isReadable(entry.index()), "entry " + entry);
        }
    }
}
