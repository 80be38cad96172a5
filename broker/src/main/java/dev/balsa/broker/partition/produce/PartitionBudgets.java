package dev.balsa.broker.partition.produce;

import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.partition.state.ProducerBudget;

/** The broker-wide budgets that all partition replicas share. */
public record PartitionBudgets(UncommittedBytes uncommitted, AbortedMemory aborted, ProducerBudget producers) {
    /**
     * @param producerCacheBytes the heap for saved producer state
     * @param maxProducerRows the producers that may be stored, counted once per partition
     */
    public static PartitionBudgets of(HeapBudget heap, long producerCacheBytes, long maxProducerRows) {
        return new PartitionBudgets(
                new UncommittedBytes(heap.account(HeapUse.UNCOMMITTED)),
                new AbortedMemory(heap.account(HeapUse.ABORTED_TRANSACTIONS)),
                new ProducerBudget(
                        producerCacheBytes, heap.account(HeapUse.PRODUCERS).limitBytes(), maxProducerRows));
    }
}
