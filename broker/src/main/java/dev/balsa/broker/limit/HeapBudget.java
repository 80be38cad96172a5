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
    private static final long MIN_SPARE_BYTES = 96L << 20;

    /** A batch has copies in its request, in the log and in responses, and several batches are in flight. */
    public static final int HEAP_PER_BATCH = 16;

    private final long totalBytes;
    private final long maxBatchBytes;
    private final Map<HeapUse, HeapAccount> accounts = new EnumMap<>(HeapUse.class);
    private final AtomicLong unclaimedBytes = new AtomicLong();

    public HeapBudget(long heapBytes) {
        this(heapBytes, Map.of());
    }

    /** @param configuredMaxBytes replaces the maximums of rows, which leaves the total as it is */
    public HeapBudget(long heapBytes, Map<HeapUse, Long> configuredMaxBytes) {
        // The last sixth is for the garbage collector, and for what a thread holds during one task.
        long spareBytes = Math.max(BASE_BYTES + (heapBytes - BASE_BYTES) / 6, MIN_SPARE_BYTES);
        totalBytes = Math.max(heapBytes - spareBytes, heapBytes / 8 * 5);
        maxBatchBytes = heapBytes / HEAP_PER_BATCH;
        unclaimedBytes.set(totalBytes);
        for (HeapUse use : HeapUse.values()) {
            long maxBytes = configuredMaxBytes.getOrDefault(
                    use, Math.max(heapBytes / use.maxDivisor, (long) use.lowestMaxMib << 20));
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
        return maxBatchBytes;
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
