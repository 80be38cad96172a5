package dev.balsa.log.segment;

/**
 * The properties of a segment that retention needs.
 *
 * @param nextOffset offset after its last record
 * @param sizeBytes file size
 * @param firstAppendTimeMs append time of its first entry, 0 if it has none
 * @param lastAppendTimeMs append time of its last entry, 0 if it has none
 */
public record SegmentExtent(
        long baseOffset, long nextOffset, long sizeBytes, long firstAppendTimeMs, long lastAppendTimeMs) {
    public boolean holdsRecord() {
        return nextOffset > baseOffset;
    }
}
