package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.SegmentIndexRow;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a partition's segments for diagnostic tools. Distinguishes data beyond the checkpoint, which
 * recovery discards.
 */
public final class SegmentInspection implements AutoCloseable {
    private static final int CHUNK_BYTES = 256 << 10;

    private final SegmentPool pool;
    private final SegmentDirectory directory;
    private final RaftGroupId group;
    private final SegmentPosition checkpoint;
    private final List<EntryRefs> directEntries;

    /**
     * @param checkpoint the latest checkpoint in the journal
     * @param directEntries one reference per direct-to-segment entry after it
     */
    public SegmentInspection(
            FileIo io, Path path, RaftGroupId group, SegmentPosition checkpoint, List<EntryRefs> directEntries) {
        this.pool = new SegmentPool(io, SegmentSettings.DEFAULT);
        this.directory = new SegmentDirectory(pool, path);
        this.group = group;
        this.checkpoint = checkpoint;
        this.directEntries = directEntries;
    }

    /**
     * One segment file.
     *
     * @param prefix from its header; null if the header is corrupt
     * @param countedBytes bytes covered by the checkpoint
     * @param indexRows rows in its index file; -1 if that is missing or corrupt
     */
    public record Segment(
            Path file,
            long number,
            long sizeBytes,
            long countedBytes,
            @Nullable LogPrefix prefix,
            int indexRows) {}

    /** A row of the sparse index. */
    public record IndexRow(long baseOffset, long index, long position, long maxTimestampBeforeMs) {}

    /** Receives verified entries in order. */
    @FunctionalInterface
    public interface EntryConsumer {
        void accept(Entry entry, long position) throws IOException;
    }

    /** All segment files, oldest first, including those beyond the checkpoint. */
    public List<Segment> segments() throws IOException {
        List<Segment> segments = new ArrayList<>();
        for (String name : directory.io.list(directory.path())) {
            long number = SegmentNames.number(name, SegmentNames.LOG_SUFFIX);
            if (number >= 0) {
                segments.add(segment(number));
            }
        }
        return segments;
    }

    private Segment segment(long number) throws IOException {
        Path file = directory.log(number);
        SegmentHeader header = header(file);
        IndexFile index = IndexFile.read(directory.io, directory.index(number));
        long size;
        try (FileHandle handle = directory.io.open(file)) {
            size = handle.size();
        }
        long checkpointed = number == checkpoint.segmentNumber()
                ? Math.min(size, checkpoint.filePosition())
                : number < checkpoint.segmentNumber() ? size : 0;
        return new Segment(
                file,
                number,
                size,
                checkpointed,
                header == null ? null : header.prefix(),
                index == null ? -1 : index.index().count());
    }

    private @Nullable SegmentHeader header(Path file) throws IOException {
        try (FileHandle handle = directory.io.open(file)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(handle.size(), SegmentHeader.MAX_BYTES));
            handle.read(bytes, 0);
            bytes.flip();
            int length = ChecksumEnvelope.claimedLength(bytes);
            SegmentHeader header =
                    length < 0 || length > bytes.limit() ? null : SegmentHeader.decode(bytes.limit(length));
            return header != null && header.group().equals(group) ? header : null;
        } catch (CorruptMetadataException corrupt) {
            return null;
        }
    }

    /** Rows of a segment's index file; empty if it is missing or corrupt. */
    public List<IndexRow> indexRows(Segment segment) throws IOException {
        IndexFile file = IndexFile.read(directory.io, directory.index(segment.number()));
        List<IndexRow> rows = new ArrayList<>();
        for (int i = 0; file != null && i < file.index().count(); i++) {
            SparseIndex index = file.index();
            rows.add(new IndexRow(index.offset(i), index.index(i), index.position(i), index.maxTimestampBeforeMs(i)));
        }
        return rows;
    }

    /**
     * Reads a segment's entries from the start.
     *
     * @throws dev.balsa.log.entry.CorruptEntryException at the first corrupt entry
     */
    public void entries(Segment segment, EntryConsumer consumer) throws IOException {
        LogPrefix prefix = segment.prefix();
        if (prefix == null) {
            return;
        }
        SegmentHeader header = new SegmentHeader(group, prefix);
        try (FrameCursor cursor = new FrameCursor(
                directory,
                segment.file(),
                header.encodedBytes(),
                segment.countedBytes(),
                header.baseIndex(),
                header.baseOffset(),
                CHUNK_BYTES)) {
            while (!cursor.atEnd()) {

                long position = cursor.position();
                consumer.accept(cursor.entry(), position);
            }
        }
    }

    /** Reads entries that were written directly to a segment; the list ends before the first one that is not intact. */
    public List<Entry> read(EntryRefs refs) throws IOException {
        return DirectEntryReader.read(directory, refs, refs.firstIndex());
    }

    /** Verifies segments, indexes and manifest; returns one message per problem. */
    public List<String> verify() throws IOException {
        List<String> problems = new ArrayList<>();
        List<Segment> checkpointed =
                segments().stream().filter(one -> one.countedBytes() > 0).toList();
        for (int i = 0; i < checkpointed.size(); i++) {
            Segment segment = checkpointed.get(i);
            Segment next = i + 1 < checkpointed.size() ? checkpointed.get(i + 1) : null;
            verify(segment, next, problems);
        }
        long active = checkpoint.segmentNumber();
        if (active >= 0 && checkpointed.stream().noneMatch(segment -> segment.number() == active)) {
            problems.add(directory.log(active) + ": missing, although the journal says that entries up to index "
                    + checkpoint.lastIndex() + " end in it");
        }
        if (directory.io.exists(directory.manifest()) && Manifest.read(directory.io, directory.manifest()) == null) {
            problems.add(directory.manifest() + ": corrupt; it will be rebuilt at the next start");
        }
        for (EntryRefs entry : directEntries) {
            if (DirectEntryReader.read(directory, entry, entry.firstIndex()).isEmpty()) {
                problems.add(directory.log(entry.segmentNumber()) + " at byte " + entry.position() + ", entry "
                        + entry.firstIndex() + ": corrupt, and the journal holds only a reference to it");
            }
        }
        return problems;
    }

    private void verify(Segment segment, @Nullable Segment next, List<String> problems) throws IOException {
        LogPrefix prefix = segment.prefix();
        if (prefix == null) {
            problems.add(segment.file() + " at byte 0: the segment header is corrupt");
            return;
        }
        SegmentPosition end;
        if (segment.number() == checkpoint.segmentNumber()) {
            end = checkpoint;
        } else if (next != null && next.prefix() != null) {
            end = new SegmentPosition(next.prefix(), 0, segment.number(), segment.countedBytes());
        } else {
            problems.add(segment.file() + ": cannot determine where the segment should end");
            return;
        }
        SegmentStats stats =
                new SegmentStats(new SegmentHeader(group, prefix), directory.settings.indexIntervalBytes());
        for (CorruptRange range : new SegmentScan(directory, segment.file(), stats, end).run()) {
            problems.add(range.file() + " at bytes " + range.position() + " to " + range.endPosition() + ", entries "
                    + range.firstIndex() + " to " + range.lastIndex() + ": " + range.cause());
        }
        Path index = directory.index(segment.number());
        if (directory.io.exists(index) && segment.indexRows() < 0) {
            problems.add(index + ": corrupt; it will be rebuilt on demand");
        }
    }

    @Override
    public void close() throws IOException {
        directory.close();
        pool.close();
    }

    /** Returns the rows of an index file, or empty if it is corrupt. */
    public static Optional<List<SegmentIndexRow>> indexRows(byte[] file) {
        try {
            SparseIndex index = IndexFile.decode(ByteBuffer.wrap(file)).index();
            return Optional.of(IntStream.range(0, index.count())
                    .mapToObj(row -> new SegmentIndexRow(
                            index.offset(row), index.position(row), index.maxTimestampBeforeMs(row)))
                    .toList());
        } catch (CorruptMetadataException unusable) {
            return Optional.empty();
        }
    }
}
