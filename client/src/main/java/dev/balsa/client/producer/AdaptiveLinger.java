package dev.balsa.client.producer;

import java.util.Collection;

/**
 * Extends the linger time while memory is low. Otherwise the slowest broker's batches would fill the buffer while
 * faster brokers received thousands of tiny batches per second, whose overhead exceeds that of their records. Partial
 * batches therefore wait until they are half as old as the oldest unsent one. Confined to the sender thread.
 */
final class AdaptiveLinger {
    /** A cap, so that a leaderless partition cannot stall the others. */
    private static final long MAX_LINGER_MS = 500;

    private final MemoryBudget budget;
    private long lingerMs;

    AdaptiveLinger(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Recomputes the linger time from the oldest unsent batch. */
    void update(Collection<PartitionSender> partitions, long nowMs) {
        long oldestMs = nowMs;
        for (PartitionSender partition : partitions) {
            oldestMs = Math.min(oldestMs, partition.unsentSinceMs());
        }
        lingerMs = Math.min((nowMs - oldestMs) / 2, MAX_LINGER_MS);
    }

    /** Returns the last computed linger time, or 0 unless memory is low. */
    long lingerMs() {
        return budget.isLow() ? lingerMs : 0;
    }
}
