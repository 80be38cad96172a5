package dev.balsa.broker.partition.produce;

import dev.balsa.broker.limit.HeapAccount;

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

    private final HeapAccount account;

    public UncommittedBytes(HeapAccount account) {
        this.account = account;
    }

    /** Approximate: concurrent event loops may exceed the limit by one proposal each. */
    public boolean hasCapacity(long ownBytes, long moreBytes) {
        long usedBytes = account.usedBytes();
        // The batches that wait are in the heap already, and must not keep the first of them from leaving it.
        long limitBytes = usedBytes == 0 ? account.maxBytes() : account.limitBytes();
        long remaining = limitBytes - usedBytes - charged(moreBytes);
        return remaining >= 0
                && (ownBytes == 0 || (ownBytes + moreBytes <= remaining && remaining >= limitBytes / RESERVE_DIVISOR));
    }

    /** Returns what the uncommitted bytes of one partition count. */
    static long charged(long bytes) {
        return Math.min(bytes, MAX_CHARGED_BYTES);
    }

    void add(long delta) {
        account.add(delta);
    }
}
