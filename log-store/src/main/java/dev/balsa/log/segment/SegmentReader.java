package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.SendfileRead;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds and reads entries in the segments of one log. Thread-safe. */
final class SegmentReader {
    private static final long NO_OFFSET = -1;

    /**
     * A read of records ends in a run of progress entries of this size. The next one skips the rest through the index.
     */
    private static final int MAX_PROGRESS_RUN_BYTES = 16 << 10;

    private final SegmentDirectory directory;
    private final Supplier<List<CorruptRange>> corruption;

    /** Rebuilt indexes by segment number, until the writer persists them. */
    private final ConcurrentSkipListMap<Long, IndexFile> rebuiltIndexes = new ConcurrentSkipListMap<>();

    SegmentReader(SegmentDirectory directory, Supplier<List<CorruptRange>> corruption) {
        this.directory = directory;
        this.corruption = corruption;
    }

    /** Entries from {@code index} on, which the segment must hold, up to its end or {@code maxBytes}, at least one. */
    List<Entry> fromIndex(ReadableSegment segment, long index, int maxBytes) throws IOException {
        return atIndex(segment, index, maxBytes, cursor -> read(cursor, maxBytes, Integer.MAX_VALUE, cursor::entry));
    }

    /** The header of an entry that the segment holds. */
    EntryHeader entryHeader(ReadableSegment segment, long index) throws IOException {
        return atIndex(segment, index, 0, FrameCursor::header);
    }

    private <T> T atIndex(ReadableSegment segment, long index, int maxBytes, ParallelIo.Task<FrameCursor, T> task)
            throws IOException {
        SparseIndex rows = rows(segment);
        int row = rows.rowForIndex(index, rowCount(segment, rows));
        boolean covered = rowCount(segment, rows) > 0 && rows.index(row) <= index;
        try (FrameCursor cursor = cursor(segment, rows, covered ? row : -1, maxBytes)) {
            skipCorruptRanges(cursor, segment, next -> next.index() <= index);
            while (cursor.header().index() < index) {
                cursor.skip();
            }
            return task.apply(cursor);
        }
    }

    /**
     * Moves the cursor past the known corrupt ranges that precede the wanted entry. A corrupt entry header would
     * otherwise hide the intact entries up to the next row of the index.
     */
    private void skipCorruptRanges(FrameCursor cursor, ReadableSegment segment, Predicate<EntryHeader> mayStartAt)
            throws IOException {
        for (CorruptRange range : corruption.get()) {
            long position = range.endPosition();
            if (range.file().equals(segment.path())
                    && position > cursor.position()
                    && position + EntryFrame.HEADER_BYTES <= cursor.readableEnd()) {
                EntryHeader next = cursor.validHeaderAt(position);
                if (next != null && next.index() == range.lastIndex() + 1 && mayStartAt.test(next)) {
                    cursor.moveTo(position, next.index(), next.baseOffset());
                }
            }
        }
    }

    /**
     * Like {@link #fromIndex}, starting with the entry that contains {@code offset}.
     *
     * @param sendfile null to copy all entries
     */
    StoredEntries fromOffset(ReadableSegment segment, long offset, int maxBytes, @Nullable SendfileReads sendfile)
            throws IOException {
        SparseIndex rows = rows(segment);
        int row = rows.rowForOffset(offset, rowCount(segment, rows));
        boolean covered = rowCount(segment, rows) > 0 && rows.offset(row) <= offset;
        try (FrameCursor cursor = cursor(segment, rows, covered ? row : -1, 0)) {
            skipCorruptRanges(cursor, segment, next -> next.baseOffset() <= offset);
            while (cursor.header().nextOffset() <= offset) {
                cursor.skip();
            }
            // A reader that starts within a batch may have to decode it.
            SendfileRead inFile =
                    sendfile == null || cursor.header().baseOffset() < offset ? null : cursor.open(sendfile, maxBytes);
            if (inFile != null) {
                StoredEntries entries = readInFile(cursor, inFile, maxBytes);
                return entries != null ? entries : fromOffset(segment, offset, maxBytes, null);
            }
            ReadBuffers memory = new ReadBuffers(directory.pool.fetchBuffers);
            long limitPosition = cursor.position() + maxBytes;
            return new StoredEntries(
                    read(cursor, maxBytes, MAX_PROGRESS_RUN_BYTES, () -> cursor.entry(memory, limitPosition)),
                    memory::release);
        }
    }

    /** Returns null if the first entry fails. An ordinary read then finds out why, and reports it. */
    private static @Nullable StoredEntries readInFile(FrameCursor cursor, SendfileRead inFile, int maxBytes) {
        long limitPosition = cursor.position() + maxBytes;
        try (inFile) {
            return new StoredEntries(
                    read(cursor, maxBytes, MAX_PROGRESS_RUN_BYTES, () -> cursor.entry(inFile, limitPosition)),
                    inFile::discardAll);
        } catch (IOException unreadable) {
            inFile.discardAll();
            return null;
        }
    }

    /**
     * Base offset of the first batch that ends after {@code fromOffset} and has a record with at least this timestamp,
     * or -1.
     */
    long offsetForTimestamp(LogView log, long timestampMs, long fromOffset) throws IOException {
        long found = NO_OFFSET;
        for (int i = 0; i < log.size() && found == NO_OFFSET; i++) {
            ReadableSegment segment = log.segment(i);
            // Check every segment, since producer timestamps need not be monotonic.
            if (segment.maxTimestampMs() >= timestampMs
                    && segment.nextOffset()
                            > Math.max(fromOffset, segment.header().baseOffset())) {
                found = offsetForTimestamp(segment, timestampMs, fromOffset);
            }
        }
        return found;
    }

    private long offsetForTimestamp(ReadableSegment segment, long timestampMs, long fromOffset) throws IOException {
        SparseIndex rows = rows(segment);
        int count = rowCount(segment, rows);
        int row = Math.max(rows.rowForTimestamp(timestampMs, count), rows.rowForOffset(fromOffset, count));
        boolean covered = count > 0 && (rows.maxTimestampBeforeMs(row) < timestampMs || rows.offset(row) <= fromOffset);
        try (FrameCursor cursor = cursor(segment, rows, covered ? row : -1, 0)) {
            while (!cursor.atEnd()) {
                EntryHeader header = cursor.header();
                if (header.kind() == EntryKind.DATA
                        && header.maxTimestampMs() >= timestampMs
                        && header.nextOffset() > fromOffset) {
                    return header.baseOffset();
                }
                cursor.skip();
            }
        }
        return NO_OFFSET;
    }

    /**
     * Persists rebuilt indexes; returns whether any was written. Writer only. Drops those that a late reader rebuilt
     * for a segment that has since been deleted or repaired.
     */
    boolean writeRebuiltIndexes(LogView log, SmallFile.Syncer syncer) throws IOException {
        boolean written = false;
        for (Map.Entry<Long, IndexFile> each : rebuiltIndexes.entrySet()) {
            if (log.segmentAt(directory.log(each.getKey())) instanceof ClosedSegment current
                    && current.summary().equals(each.getValue().summary())) {
                each.getValue().write(directory.io, directory.index(each.getKey()), syncer);
                written = true;
            }
            rebuiltIndexes.remove(each.getKey(), each.getValue());
        }
        return written;
    }

    /** Treats an I/O error as corruption, unless the data was deleted concurrently. */
    IOException translateFailure(IOException unreadable, boolean isDeleted, String subject) {
        if (isDeleted) {
            return new IOException(subject + " was deleted during the read", unreadable);
        }
        return unreadable instanceof CorruptEntryException found
                ? found
                : new CorruptEntryException(directory.path(), 0, "read failed: " + unreadable);
    }

    @FunctionalInterface
    private interface EntrySource<T> {
        T read() throws IOException;
    }

    private static <T> List<T> read(FrameCursor cursor, int maxBytes, int maxShareRunBytes, EntrySource<T> next)
            throws IOException {
        List<T> entries = new ArrayList<>();
        long bytes = 0;
        long progressRunBytes = 0;
        while (!cursor.atEnd()) {
            try {
                EntryHeader header = cursor.header();
                bytes += header.lengthBytes();
                progressRunBytes = header.kind().isProgress() ? progressRunBytes + header.lengthBytes() : 0;
                if ((bytes > maxBytes || progressRunBytes > maxShareRunBytes) && !entries.isEmpty()) {
                    break;
                }
                entries.add(next.read());
            } catch (CorruptEntryException corrupt) {
                // Return the valid entries before the corruption; the next read reports it.
                if (entries.isEmpty()) {
                    throw corrupt;
                }
                break;
            }
        }
        return entries;
    }

    /** @param row where to begin, -1 for the first entry of the segment */
    private FrameCursor cursor(ReadableSegment segment, SparseIndex rows, int row, int maxBytes) throws IOException {
        SegmentHeader header = segment.header();
        long chunkBytes = (long) directory.settings.indexIntervalBytes() + Math.max(0, maxBytes);
        return new FrameCursor(
                directory,
                segment.path(),
                row < 0 ? header.encodedBytes() : rows.position(row),
                segment.endPosition(),
                row < 0 ? header.baseIndex() : rows.index(row),
                row < 0 ? header.baseOffset() : rows.offset(row),
                (int) Math.min(Integer.MAX_VALUE, chunkBytes));
    }

    private static int rowCount(ReadableSegment segment, SparseIndex rows) {
        return switch (segment) {
            case ClosedSegment closed -> rows.count();
            case ActiveView view -> view.rowCount();
        };
    }

    private SparseIndex rows(ReadableSegment segment) throws IOException {
        return switch (segment) {
            case ClosedSegment closed -> closed.unwrittenIndex() != null ? closed.unwrittenIndex() : loadIndex(closed);
            case ActiveView view -> view.index();
        };
    }

    private SparseIndex loadIndex(ClosedSegment segment) throws IOException {
        SparseIndex cached = directory.cachedIndex(segment);
        if (cached != null) {
            return cached;
        }

        IndexFile file = IndexFile.read(directory.io, directory.index(segment.number()));
        SparseIndex index =
                file != null && file.summary().equals(segment.summary()) ? file.index() : rebuildIndex(segment);
        directory.cacheIndex(segment, index);
        return index;
    }

    private SparseIndex rebuildIndex(ClosedSegment segment) throws IOException {
        SegmentSummary summary = segment.summary();
        SegmentStats stats = new SegmentStats(summary.header(), directory.settings.indexIntervalBytes());
        boolean intact = new SegmentScan(directory, segment.path(), stats, summary.end(segment.number()))
                .run()
                .isEmpty();
        // The index of a corrupt segment lacks rows; if persisted, it would appear valid after the repair. A summary
        // without a checksum may lack terms, even if the bytes have just been repaired.
        if (intact && summary.logChecksum() != 0) {
            rebuiltIndexes.put(segment.number(), new IndexFile(summary, stats.index()));
        }
        return stats.index();
    }
}
