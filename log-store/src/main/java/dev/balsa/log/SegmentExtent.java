package dev.balsa.log;

import java.util.ArrayList;
import java.util.List;

/**
 * The properties of a segment that retention needs.
 *
 * @param nextOffset offset after its last record
 * @param sizeBytes file size
 * @param firstAppendTimeMs append time of its first entry, 0 if it has none
 * @param lastAppendTimeMs the latest append time of its entries, 0 if it has none
 * @param progressBytes the part of the size that progress entries take
 */
public record SegmentExtent(
        long baseOffset,
        long nextOffset,
        long sizeBytes,
        long firstAppendTimeMs,
        long lastAppendTimeMs,
        long progressBytes) {
    /** A segment without progress entries. */
    public SegmentExtent(
            long baseOffset, long nextOffset, long sizeBytes, long firstAppendTimeMs, long lastAppendTimeMs) {
        this(baseOffset, nextOffset, sizeBytes, firstAppendTimeMs, lastAppendTimeMs, 0);
    }

    /** The size that counts toward {@code retention.bytes}: consuming a queue must not delete its backlog. */
    public long retainedBytes() {
        return sizeBytes - progressBytes;
    }

    public boolean holdsRecord() {
        return nextOffset > baseOffset;
    }

    /**
     * Replaces the append times that a wrong clock has put after {@code plausibleUntilMs}. Such a segment is at least
     * as old as the next one with plausible times; if there is none, it is unchanged.
     *
     * @param extents oldest first
     */
    public static List<SegmentExtent> withPlausibleTimes(List<SegmentExtent> extents, long plausibleUntilMs) {
        List<SegmentExtent> corrected = new ArrayList<>(extents);
        long laterMs = 0;
        for (int i = extents.size() - 1; i >= 0; i--) {
            SegmentExtent extent = extents.get(i);
            if (extent.lastAppendTimeMs <= plausibleUntilMs) {
                laterMs = extent.lastAppendTimeMs > 0 ? extent.firstAppendTimeMs : laterMs;
            } else if (laterMs > 0) {
                corrected.set(
                        i,
                        new SegmentExtent(
                                extent.baseOffset,
                                extent.nextOffset,
                                extent.sizeBytes,
                                Math.min(extent.firstAppendTimeMs, laterMs),
                                laterMs,
                                extent.progressBytes));
            }
        }
        return corrected;
    }
}
