package dev.balsa.broker.partition.fetch;

/** Which records of transactions a read returns; Kafka's {@code isolation.level} (KIP-98). */
public enum Isolation {
    /** All records below the high watermark. */
    READ_UNCOMMITTED,
    /** Records below the last stable offset, except those of aborted transactions. */
    READ_COMMITTED;

    /** Returns the offset at which reads stop. */
    public long endOffset(long highWatermark, long lastStableOffset) {
        return this == READ_COMMITTED ? lastStableOffset : highWatermark;
    }
}
