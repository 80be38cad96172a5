package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.io.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Verifies a log's segments incrementally and locates corrupt ranges. Writer only. */
final class SegmentScrub {
    private final SegmentDirectory directory;
    private long baseIndex;
    private long position;
    private long nextIndex;
    private long nextOffset;

    SegmentScrub(SegmentDirectory directory) {
        this.directory = directory;
    }

    void rewind() {
        baseIndex = 0;
        position = 0;
    }

    /**
     * @param bytes bytes read; 0 at the end of a pass
     * @param corrupt the segment found corrupt, or null
     */
    record Step(long bytes, @Nullable ReadableSegment corrupt) {}

    /** Verifies about {@code maxBytes}, skipping segments already known to be corrupt. */
    Step step(LogView view, int maxBytes) throws IOException {
        for (int i = 0; i < view.size(); i++) {
            ReadableSegment segment = view.segment(i);
            if (segment.header().baseIndex() < baseIndex || view.isCorrupt(segment.path())) {
                continue;
            }
            try {
                return read(segment, maxBytes);
            } catch (IOException unreadable) {
                // An I/O error counts as corruption too.
                advancePast(segment);
                return new Step(1, segment);
            }
        }
        rewind();
        return new Step(0, null);
    }

    private Step read(ReadableSegment segment, int maxBytes) throws IOException {
        SegmentHeader header = segment.header();
        if (header.baseIndex() != baseIndex || position == 0) {
            baseIndex = header.baseIndex();
            position = header.encodedBytes();
            nextIndex = header.baseIndex();
            nextOffset = header.baseOffset();
            // An open file stays readable after it is unlinked, but would be missing after a restart.
            if (!directory.io.exists(segment.path()) || !isHeaderIntact(segment)) {
                advancePast(segment);
                return new Step(header.encodedBytes(), segment);
            }
        }
        long bytes = 0;
        try (FrameCursor cursor = new FrameCursor(
                directory, segment.path(), position, segment.endPosition(), nextIndex, nextOffset, maxBytes)) {
            while (!cursor.atEnd() && bytes < maxBytes) {
                nextOffset = cursor.header().nextOffset();
                cursor.entry();
                nextIndex++;
                bytes += cursor.position() - position;
                position = cursor.position();
            }
            if (!cursor.atEnd()) {
                return new Step(bytes, null);
            }
        }
        boolean isComplete = nextIndex == segment.lastIndex() + 1 && nextOffset == segment.nextOffset();
        advancePast(segment);
        return new Step(Math.max(1, bytes), isComplete ? null : segment);
    }

    private void advancePast(ReadableSegment segment) {
        baseIndex = segment.header().baseIndex() + 1;
        position = 0;
    }

    private boolean isHeaderIntact(ReadableSegment segment) throws IOException {
        return isHeaderIntact(directory, segment.path(), segment.header());
    }

    private static boolean isHeaderIntact(SegmentDirectory directory, Path path, SegmentHeader header)
            throws IOException {
        ByteBuffer expected = header.encode();
        ByteBuffer found = ByteBuffer.allocate(expected.remaining());
        try (OpenFiles.Lease lease = directory.lease(path)) {
            FileHandle file = lease.handle();
            file.read(found, 0);
        } catch (NoSuchFileException missing) {
            return false;
        }
        return found.flip().equals(expected);
    }

    /**
     * Returns a segment's corrupt ranges, oldest first; the whole segment after an I/O error.
     *
     * @param stats initially empty; accumulates the readable entries
     * @param end the end of the log, used for the active segment
     */
    static List<CorruptRange> locate(
            SegmentDirectory directory, ReadableSegment segment, SegmentStats stats, SegmentPosition end)
            throws IOException {
        if (!directory.io.exists(segment.path())) {
            return List.of(wholeSegment(segment, "the file is missing"));
        }
        try {
            return locateIn(directory, segment, stats, end);
        } catch (IOException unreadable) {
            return List.of(wholeSegment(segment, String.valueOf(unreadable.getMessage())));
        }
    }

    private static CorruptRange wholeSegment(ReadableSegment segment, String cause) {
        return new CorruptRange(
                segment.path(), 0, segment.endPosition(), segment.header().baseIndex(), segment.lastIndex(), cause);
    }

    private static List<CorruptRange> locateIn(
            SegmentDirectory directory, ReadableSegment segment, SegmentStats stats, SegmentPosition end)
            throws IOException {
        List<CorruptRange> corruption = new ArrayList<>();
        SegmentHeader header = segment.header();
        Path path = segment.path();
        if (!isHeaderIntact(directory, path, header)) {
            corruption.add(new CorruptRange(
                    path,
                    0,
                    header.encodedBytes(),
                    header.baseIndex(),
                    header.baseIndex() - 1,
                    "the segment header is corrupt"));
        }
        SegmentPosition endOfSegment = switch (segment) {
            case ClosedSegment closed -> closed.summary().end(segment.number());
            case ActiveView ignored -> end;
        };
        corruption.addAll(new SegmentScan(directory, path, stats, endOfSegment).run());
        return corruption;
    }
}
