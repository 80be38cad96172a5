package dev.balsa.broker.partition.fetch;

/**
 * @param logStartOffset offset of the oldest record
 * @param highWatermark offset the next committed record will get
 * @param lastStableOffset first offset of the oldest open transaction, or the high watermark; at least the log start
 */
public record OffsetBounds(long logStartOffset, long highWatermark, long lastStableOffset, int leaderEpoch) {
    /** Returns the offset at which reads stop. */
    public long endOffset(Isolation isolation) {
        return isolation.endOffset(highWatermark, lastStableOffset);
    }
}
