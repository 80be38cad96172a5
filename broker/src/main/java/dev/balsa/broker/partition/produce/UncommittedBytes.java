package dev.balsa.broker.partition.produce;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The broker-wide budget for uncommitted batches, which stay in memory even after their requests time out. Thread-safe.
 *
 * <p>A partition may use at most as much as remains free, so one with slow followers cannot starve the others. A sixth
 * is reserved for partitions with nothing uncommitted, so small batches cannot starve a large one.
 */
public final class UncommittedBytes {

    private static final int RESERVE_DIVISOR = 6;

    /** The default budget holds two batches of any size, and has room for others beside them. */
    private static final long MAX_CHARGED_BYTES = 24 << 20;

    private final long limitBytes;
    private final AtomicLong bytes = new AtomicLong();

    public UncommittedBytes(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Approximate: concurrent event loops may exceed the limit by one proposal each. */
    public boolean hasCapacity(long ownBytes, long moreBytes) {
        long remaining = limitBytes - bytes.get() - charged(moreBytes);
        return remaining >= 0
                && (ownBytes == 0 || (ownBytes + moreBytes <= remaining && remaining >= limitBytes / RESERVE_DIVISOR));
    }

    /** Returns what the uncommitted bytes of one partition count. */
    static long charged(long bytes) {
        return Math.min(bytes, MAX_CHARGED_BYTES);
    }

    void add(long delta) {
        bytes.addAndGet(delta);
    }
}
