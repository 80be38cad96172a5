package dev.balsa.broker.metadata;

/**
 * The numbers of replicas and partitions that a node has room for. It reports them with its heartbeats, since they
 * change with its JVM options and not with its registration.
 *
 * @param maxReplicas the replicas that it can host
 * @param maxPartitions the partitions of the whole cluster whose metadata it can hold
 */
public record BrokerCapacity(int maxReplicas, int maxPartitions) {
    public static final BrokerCapacity UNLIMITED = new BrokerCapacity(Integer.MAX_VALUE, Integer.MAX_VALUE);

    /** The heap budget of an idle replica. {@code bench/run survival} reports the actual size. */
    public static final int HEAP_BYTES_PER_REPLICA = 10 << 10;

    /** Heap per partition in the metadata image, its copies during a change and the leadership table. */
    private static final int HEAP_BYTES_PER_PARTITION = 1 << 10;

    /**
     * Replicas may take half of the heap and metadata an eighth. The rest is needed for records in flight.
     *
     * @param journalReplicas the replicas whose state the journals can hold
     */
    public static BrokerCapacity of(long heapBytes, long journalReplicas) {
        long replicas = Math.min(heapBytes / 2 / HEAP_BYTES_PER_REPLICA, journalReplicas);
        return new BrokerCapacity(
                Math.clamp(replicas, 1, Integer.MAX_VALUE),
                Math.clamp(heapBytes / 8 / HEAP_BYTES_PER_PARTITION, 1, Integer.MAX_VALUE));
    }
}
