package dev.balsa.broker.mirror;

import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.ReplicaContext;

/** Adds a {@link WriteFence} to every replica. A mirror has no state in its partitions besides the records. */
public record MirrorFeature(MetadataSource metadata) implements PartitionFeature {
    @Override
    public ReplicaComponent newComponent(ReplicaContext replica) {
        return new WriteFence(replica, metadata);
    }
}
