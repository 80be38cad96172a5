package dev.balsa.log.segment;

import java.nio.file.Path;

/** An immutable view of a segment for readers. */
sealed interface ReadableSegment permits ClosedSegment, ActiveView {
    Path path();

    default long number() {
        return SegmentNames.number(path());
    }

    /** The size of its progress entries. */
    long progressBytes();

    SegmentHeader header();

    /** Index of the last entry, one less than the base index if there is none. */
    long lastIndex();

    /** Offset after the last record. */
    long nextOffset();

    /** End of the last entry in the file. */
    long endPosition();

    /** Append time of the first entry, 0 if there is none. */
    long firstAppendTimeMs();

    /** Append time of the last entry, 0 if there is none. */
    long lastAppendTimeMs();

    /** -1 if there is no record with a timestamp. */
    long maxTimestampMs();
}
