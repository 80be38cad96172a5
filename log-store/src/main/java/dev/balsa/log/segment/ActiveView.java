package dev.balsa.log.segment;

import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import java.nio.file.Path;
import java.util.List;

/**
 * An immutable view of the active segment after one append.
 *
 * @param output performs all writes to the file
 * @param rowCount rows of {@code index} visible in this view; the writer appends more
 */
record ActiveView(
        Path path,
        SegmentOutput output,
        SegmentHeader header,
        long lastIndex,
        long nextOffset,
        long endPosition,
        long progressBytes,
        long maxTimestampMs,
        SparseIndex index,
        int rowCount,
        long firstAppendTimeMs,
        long lastAppendTimeMs,
        ControlState control,
        List<TermStart> terms,
        List<ConfigurationAt> configurations)
        implements ReadableSegment {}
