package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Verifies every byte of a segment or its remainder. After corruption it resumes at the next valid entry and reports
 * the skipped range.
 */
final class SegmentScan {
    private static final int CHUNK_BYTES = 256 << 10;

    private final SegmentDirectory directory;
    private final Path path;
    private final SegmentStats stats;
    private final SegmentPosition end;
    private final EntryId last;
    private final List<CorruptRange> corruption = new ArrayList<>();

    /**
     * @param stats state of the preceding part, updated by the scan
     * @param end the expected end position and log state
     */
    SegmentScan(SegmentDirectory directory, Path path, SegmentStats stats, SegmentPosition end) {
        this.directory = directory;
        this.path = path;
        this.stats = stats;
        this.end = end;
        this.last = end.prefix().previous();
    }

    /**
     * Scans to the end.
     *
     * @return the corrupt ranges, oldest first
     */
    List<CorruptRange> run() throws IOException {
        if (stats.position() < end.filePosition()) {
            try (FrameCursor cursor = cursor()) {
                while (!cursor.atEnd()) {
                    step(cursor);
                }
            }
        }
        boolean complete = stats.lastIndex() == last.index()
                && stats.lastTerm() == last.term()
                && stats.nextOffset() == end.nextOffset();
        if (!complete) {
            String cause = "the file holds entries up to " + stats.lastIndex() + "@" + stats.lastTerm() + " and offset "
                    + stats.nextOffset() + ", not up to " + last + " and offset " + end.nextOffset();
            skipTo(end.filePosition(), last.index(), end.nextOffset(), last, cause);
        }
        stats.endAt(end);
        return corruption;
    }

    private FrameCursor cursor() throws IOException {
        return new FrameCursor(
                directory,
                path,
                stats.position(),
                end.filePosition(),
                stats.lastIndex() + 1,
                stats.nextOffset(),
                CHUNK_BYTES);
    }

    private void step(FrameCursor cursor) throws IOException {
        try {
            EntryHeader header = cursor.header();
            if (header.term() < stats.lastTerm() || header.index() > last.index()) {
                throw new CorruptEntryException(
                        path, cursor.position(), "the term decreases or the index is beyond the log end");
            }
            Entry entry = cursor.entry();
            stats.add(entry);
        } catch (CorruptEntryException corrupt) {
            skipCorruption(cursor, String.valueOf(corrupt.getMessage()));
        }
    }

    private void skipCorruption(FrameCursor cursor, String cause) throws IOException {
        long from = stats.position();
        EntryHeader corrupt = validHeaderAt(cursor, from);
        boolean payloadOnly = corrupt != null
                && corrupt.index() == stats.lastIndex() + 1
                && corrupt.index() <= last.index()
                && corrupt.baseOffset() == stats.nextOffset()
                && corrupt.term() >= stats.lastTerm();
        if (corrupt != null && payloadOnly) {
            long resumePosition = from + corrupt.lengthBytes();
            EntryId id = new EntryId(corrupt.index(), corrupt.term());
            skipTo(resumePosition, id.index(), corrupt.nextOffset(), id, cause);
            cursor.moveTo(resumePosition, corrupt.index() + 1, corrupt.nextOffset());
            return;
        }
        long searchEnd = cursor.readableEnd();
        for (long at = from + 1; at < searchEnd; at++) {
            EntryHeader header = validHeaderAt(cursor, at);
            if (header != null && isResyncPoint(cursor, at, header)) {
                skipTo(at, header.index() - 1, header.baseOffset(), new EntryId(header.index(), header.term()), cause);
                cursor.moveTo(at, header.index(), header.baseOffset());
                return;
            }
        }
        skipTo(end.filePosition(), last.index(), end.nextOffset(), last, cause);
        cursor.moveTo(end.filePosition(), last.index() + 1, end.nextOffset());
    }

    /**
     * A payload may contain bytes that resemble entries, even deliberately. A position is therefore accepted only if it
     * skips at least one entry and valid headers chain from it to the end. Embedded entries fail this check, because
     * the next real entry's index is too low to continue them.
     */
    private boolean isResyncPoint(FrameCursor cursor, long at, EntryHeader first) throws IOException {
        if (first.index() <= stats.lastIndex() + 1 || first.baseOffset() < stats.nextOffset()) {
            return false;
        }
        cursor.moveTo(at, first.index(), first.baseOffset());
        int term = stats.lastTerm();
        try {
            while (!cursor.atEnd()) {
                EntryHeader header = cursor.header();
                if (header.term() < term || header.index() > last.index()) {
                    return false;
                }
                term = header.term();
                cursor.skip();
            }
            return true;
        } catch (CorruptEntryException doesNotContinue) {
            return false;
        }
    }

    private @Nullable EntryHeader validHeaderAt(FrameCursor cursor, long at) throws IOException {
        try {
            return cursor.validHeaderAt(at);
        } catch (CorruptEntryException fileEndsEarly) {
            return null;
        }
    }

    private void skipTo(long resumePosition, long lastIndex, long nextOffset, EntryId known, String cause) {
        corruption.add(
                new CorruptRange(path, stats.position(), resumePosition, stats.lastIndex() + 1, lastIndex, cause));
        stats.skipTo(resumePosition, lastIndex, nextOffset, known);
    }
}
