package dev.balsa.client.producer;

import dev.balsa.client.Cluster;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Distributes records over all partitions in turn, ignoring keys. Produces small batches. */
public final class RoundRobinPartitioner implements Partitioner {
    private final Map<String, AtomicInteger> rotations = new ConcurrentHashMap<>();

    @Override
    public int partition(
            String topic,
            @Nullable Object key,
            byte @Nullable [] keyBytes,
            @Nullable Object value,
            byte @Nullable [] valueBytes,
            Cluster cluster) {
        AtomicInteger rotation = rotations.computeIfAbsent(topic, name -> new AtomicInteger());
        return (rotation.getAndIncrement() & Integer.MAX_VALUE)
                % cluster.partitionsForTopic(topic).size();
    }
}
