package dev.balsa.broker.metadata;

import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;

/**
 * The numbers of replicas and partitions that a node has room for. It reports them with its heartbeats, since they
 * change with its JVM options and with the other uses of its heap.
 *
 * @param maxReplicas the replicas that it can host
 * @param maxPartitions the partitions of the whole cluster whose metadata it can hold
 */
public record BrokerCapacity(int maxReplicas, int maxPartitions) {
    public static final BrokerCapacity UNLIMITED = new BrokerCapacity(Integer.MAX_VALUE, Integer.MAX_VALUE);

    /** The heap budget of an idle replica. {@code bench/run survival} reports the actual size. */
    public static final int HEAP_BYTES_PER_REPLICA = 10 << 10;

    /**
     * Returns what the heap budget has room for at present.
     *
     * @param journalReplicas the replicas whose state the journals can hold
     */
    public static BrokerCapacity of(HeapBudget heap, long journalReplicas) {
        long replicas = Math.min(heap.account(HeapUse.REPLICAS).limitBytes() / HEAP_BYTES_PER_REPLICA, journalReplicas);
        return new BrokerCapacity(
                Math.clamp(replicas, 1, Integer.MAX_VALUE),
                Math.clamp(
                        heap.account(HeapUse.METADATA).limitBytes() / MetadataSize.PARTITION_BYTES,
                        1,
                        Integer.MAX_VALUE));
    }
}
