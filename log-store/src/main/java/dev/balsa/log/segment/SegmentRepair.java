package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Overwrites corrupt entries with copies from a peer. Committed entries are byte-identical on all replicas, so the
 * copies must fit exactly. Writer only.
 */
final class SegmentRepair {
    private SegmentRepair() {}

    /**
     * Writes the first entries of a corrupt range, and the segment header if the range includes it.
     *
     * @return the remaining range, or null if it is fully repaired
     * @throws IllegalArgumentException if the entries do not match the range
     */
    static @Nullable CorruptRange write(
            SegmentDirectory directory,
            ReadableSegment segment,
            CorruptRange range,
            List<Entry> entries,
            SmallFile.Syncer syncer)
            throws IOException {
        boolean includesHeader = range.position() == 0;
        long at = includesHeader ? segment.header().encodedBytes() : range.position();
        boolean isEndOpen = isLengthUnknown(segment) && range.lastIndex() == segment.lastIndex();
        long end = requireFit(range, entries, at, isEndOpen);
        long next = range.firstIndex() + entries.size();
        boolean isComplete = next > range.lastIndex();
        if (!directory.io.exists(range.file())) {
            directory.create(range.file()).close();
            directory.io.syncDirectory(directory.path());
        }
        try (OpenFiles.Lease lease = directory.lease(range.file())) {
            FileHandle file = lease.handle();
            if (includesHeader) {
                write(segment, file, segment.header().encode(), 0);
            }
            for (Entry entry : entries) {
                write(segment, file, ByteBuffer.wrap(entry.frame()), at);
                at += entry.sizeBytes();
            }
            if (isEndOpen && isComplete) {
                file.truncate(end);
            }
            syncer.force(file);
        }
        return isComplete
                ? null
                : new CorruptRange(
                        range.file(), end, Math.max(end, range.endPosition()), next, range.lastIndex(), range.cause());
    }

    private static void write(ReadableSegment segment, FileHandle file, ByteBuffer bytes, long at) throws IOException {
        switch (segment) {
            case ActiveView active -> active.output().write(file, bytes, at);
            case ClosedSegment _ -> file.write(bytes, at);
        }
    }

    /** Returns the segment with its file length after a repair. */
    static ReadableSegment withActualLength(SegmentDirectory directory, ReadableSegment segment) throws IOException {
        if (!isLengthUnknown(segment) || !(segment instanceof ClosedSegment closed)) {
            return segment;
        }
        try (OpenFiles.Lease lease = directory.lease(closed.path())) {
            return new ClosedSegment(
                    closed.path(), closed.summary().withFile(lease.handle().size(), 0), null);
        }
    }

    /** Whether the segment's length comes only from its file, which may have been truncated. */
    private static boolean isLengthUnknown(ReadableSegment segment) {
        return segment instanceof ClosedSegment closed && closed.summary().logChecksum() == 0;
    }

    private static long requireFit(CorruptRange range, List<Entry> entries, long from, boolean isEndOpen) {
        long index = range.firstIndex();
        long end = from;
        for (Entry entry : entries) {
            if (entry.index() != index) {
                throw new IllegalArgumentException("entry " + entry + " cannot replace entry " + index);
            }
            index++;
            end += entry.sizeBytes();
        }
        boolean isComplete = index > range.lastIndex();
        boolean fits = isEndOpen || (isComplete ? end == range.endPosition() : end <= range.endPosition());
        if (index > range.lastIndex() + 1 || !fits) {
            throw new IllegalArgumentException("entries " + range.firstIndex() + " to " + (index - 1) + " end at byte "
                    + end + " of " + range.file() + ", but the corrupt range ends at entry " + range.lastIndex()
                    + " and byte "
                    + range.endPosition());
        }
        return end;
    }
}
