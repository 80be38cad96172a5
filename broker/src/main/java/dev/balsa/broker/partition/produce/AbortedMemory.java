package dev.balsa.broker.partition.produce;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The broker-wide budget for aborted transactions, which a replica must remember for as long as it has their records.
 * A partition that exhausts it admits no new transaction until its log start advances or it is compacted. Thread-safe.
 */
public final class AbortedMemory {
    public static final long LIMIT_BYTES = 64L << 20;

    /** Keeps a partition's snapshot well below the size that a follower accepts. */
    private static final int PARTITION_DIVISOR = 4;
    /** Partitions with less are never refused, so that they do not suffer for the others. */
    private static final int GUARANTEED_DIVISOR = 1 << 14;

    private final long limitBytes;
    private final AtomicLong totalBytes = new AtomicLong();

    public AbortedMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** The part of the budget that one replica uses. Event loop only. */
    public final class Share {
        private long bytes;

        public void set(long newBytes) {
            if (newBytes != bytes) {
                totalBytes.addAndGet(newBytes - bytes);
                bytes = newBytes;
            }
        }

        boolean isExhausted() {
            return bytes >= limitBytes / PARTITION_DIVISOR
                    || (bytes > limitBytes / GUARANTEED_DIVISOR && totalBytes.get() >= limitBytes);
        }
    }
}
