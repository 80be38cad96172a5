package dev.balsa.client;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The placement of a partition, according to the client's cached metadata.
 *
 * @param leader null if no leader is known
 * @param replicas the voters, in placement order
 * @param inSyncReplicas the voters whose brokers are alive. Raft has no in-sync set; the admin client reports the lag
 *     of each replica.
 * @param offlineReplicas the other voters
 */
@SuppressWarnings("ArrayRecordComponent") // Kafka's accessors return arrays; equality compares their contents.
public record PartitionInfo(
        String topic,
        int partition,
        @Nullable Node leader,
        Node[] replicas,
        Node[] inSyncReplicas,
        Node[] offlineReplicas) {
    public PartitionInfo(String topic, int partition, @Nullable Node leader, Node[] replicas, Node[] inSyncReplicas) {
        this(topic, partition, leader, replicas, inSyncReplicas, new Node[0]);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PartitionInfo info
                && topic.equals(info.topic)
                && partition == info.partition
                && Objects.equals(leader, info.leader)
                && Arrays.equals(replicas, info.replicas)
                && Arrays.equals(inSyncReplicas, info.inSyncReplicas)
                && Arrays.equals(offlineReplicas, info.offlineReplicas);
    }

    @Override
    public int hashCode() {
        return Objects.hash(topic, partition, leader, Arrays.hashCode(replicas));
    }

    @Override
    public String toString() {
        return topic + "-" + partition + " (leader: " + (leader == null ? "none" : leader.id()) + ", replicas: "
                + Arrays.stream(replicas).map(Node::id).toList() + ")";
    }
}
