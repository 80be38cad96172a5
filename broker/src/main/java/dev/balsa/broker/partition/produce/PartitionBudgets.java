package dev.balsa.broker.partition.produce;

import dev.balsa.broker.partition.producerstate.ProducerBudget;

/** The broker-wide budgets that all partition replicas share. */
public record PartitionBudgets(UncommittedBytes uncommitted, AbortedMemory aborted, ProducerBudget producers) {
    private static final long MIN_UNCOMMITTED_BYTES = 64L << 20;

    /**
     * Gives each budget a sixteenth of the heap.
     *
     * @param producerCacheBytes the heap for saved producer state
     * @param maxProducerRows the producers that may be stored, counted once per partition
     */
    public static PartitionBudgets of(long heapBytes, long producerCacheBytes, long maxProducerRows) {
        long bytes = heapBytes / 16;
        return new PartitionBudgets(
                new UncommittedBytes(Math.max(MIN_UNCOMMITTED_BYTES, bytes)),
                new AbortedMemory(bytes),
                new ProducerBudget(producerCacheBytes, bytes, maxProducerRows));
    }
}
