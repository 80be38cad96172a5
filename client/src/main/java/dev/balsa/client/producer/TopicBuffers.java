package dev.balsa.client.producer;

import dev.balsa.client.TopicPartition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One topic's buffers, indexed by partition. Lookups are lock-free because every record needs one. */
final class TopicBuffers {
    private final String topic;
    private final BatchSize batchSize;
    private final BatchArrayPool arrays;

    /** Copy-on-write. */
    private volatile @Nullable PartitionBuffer[] buffers = new PartitionBuffer[0];

    TopicBuffers(String topic, BatchSize batchSize, BatchArrayPool arrays) {
        this.topic = topic;
        this.batchSize = batchSize;
        this.arrays = arrays;
    }

    /** Returns null if the partition has never been appended to. */
    @Nullable
    PartitionBuffer find(int partition) {
        @Nullable PartitionBuffer[] current = buffers;
        return partition < current.length ? current[partition] : null;
    }

    PartitionBuffer get(int partition) {
        PartitionBuffer buffer = find(partition);
        return buffer != null ? buffer : add(partition);
    }

    private synchronized PartitionBuffer add(int partition) {
        PartitionBuffer other = find(partition);
        if (other != null) {
            return other;
        }
        PartitionBuffer buffer = new PartitionBuffer(new TopicPartition(topic, partition), batchSize, arrays);
        @Nullable PartitionBuffer[] longer = Arrays.copyOf(buffers, Math.max(buffers.length, partition + 1));
        longer[partition] = buffer;
        buffers = longer;
        return buffer;
    }

    List<PartitionBuffer> all() {
        List<PartitionBuffer> all = new ArrayList<>();
        for (PartitionBuffer buffer : buffers) {
            if (buffer != null) {
                all.add(buffer);
            }
        }
        return all;
    }
}
