package dev.balsa.broker.limit;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Divides one total, which is smaller than the heap, among the rows of {@link HeapUse}. No other class derives a size
 * from the heap. Thread-safe.
 */
public final class HeapBudget {
    /** The heap that a broker without partitions or clients uses. */
    private static final long BASE_BYTES = 24L << 20;
    /** A few threads can each hold a copy of a large batch, which a sixth of a small heap has no room for. */
    private static final long COPIES_BYTES = 72L << 20;

    /** The smallest heap for which buffers and requests have their full size. */
    private static final long FULL_SIZE_HEAP_BYTES = 256L << 20;

    /** A batch has copies in its request, in the log and in responses, and several batches are in flight. */
    public static final int HEAP_PER_BATCH = 16;

    private final long heapBytes;
    private final long totalBytes;
    private final Map<HeapUse, HeapAccount> accounts = new EnumMap<>(HeapUse.class);
    private final AtomicLong unclaimedBytes = new AtomicLong();

    public HeapBudget(long heapBytes) {
        this(heapBytes, Map.of());
    }

    /** @param configuredMaxBytes replaces the maximums of rows, which leaves the total as it is */
    public HeapBudget(long heapBytes, Map<HeapUse, Long> configuredMaxBytes) {
        this.heapBytes = heapBytes;
        // The last sixth is for the garbage collector, and for what a thread holds during one task.
        long spareBytes = BASE_BYTES + Math.max((heapBytes - BASE_BYTES) / 6, fit(COPIES_BYTES));
        totalBytes = Math.max(heapBytes - spareBytes, heapBytes / 4);
        unclaimedBytes.set(totalBytes);
        for (HeapUse use : HeapUse.values()) {
            long maxBytes = configuredMaxBytes.getOrDefault(
                    use, Math.max(heapBytes / use.maxDivisor, fit((long) use.lowestMaxMib << 20)));
            long guaranteedBytes = Math.min(maxBytes, heapBytes / use.guaranteedDivisor);
            unclaimedBytes.addAndGet(-guaranteedBytes);
            accounts.put(
                    use,
                    new HeapAccount(
                            guaranteedBytes, maxBytes, unclaimedBytes, heapBytes / 10 * use.kind().tenthsLeftFree));
        }
    }

    /** Returns the row's account, which all its users share. */
    public HeapAccount account(HeapUse use) {
        return Objects.requireNonNull(accounts.get(use));
    }

    /** The largest batch that the rows have room for. */
    public long maxBatchBytes() {
        return heapBytes / HEAP_PER_BATCH;
    }

    /**
     * How many times the heap has the working memory of a broker's smallest thread pools, from 1 to 64. From 1 GiB on,
     * the largest batch no longer grows with the heap.
     */
    public int workingMemoryUnits() {
        return Math.clamp(heapBytes >> 30, 1, 64);
    }

    /** Returns the size of a buffer or a request on this heap. Below 256 MiB of heap, it shrinks in proportion. */
    public long fit(long fullBytes) {
        return fullBytes * Math.min(heapBytes, FULL_SIZE_HEAP_BYTES) / FULL_SIZE_HEAP_BYTES;
    }

    public LimitUsage usage() {
        return new LimitUsage(Limit.HEAP, claimedBytes(), totalBytes, /* rejections= */ 0);
    }

    public long totalBytes() {
        return totalBytes;
    }

    /** The bytes in use by all rows, each counted with at least its guaranteed part. */
    long claimedBytes() {
        return totalBytes - unclaimedBytes.get();
    }
}
