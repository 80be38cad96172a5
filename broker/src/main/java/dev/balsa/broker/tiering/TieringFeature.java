package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.PartitionFeature;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.partition.state.StateSection;
import java.util.Optional;

/** Adds tiered storage to every partition replica, and holds what they share within a broker. */
public record TieringFeature(UploadQueue uploads, RemoteCache cache) implements PartitionFeature {
    @Override
    public Optional<StateSection> newSection() {
        return Optional.of(new TieringSection());
    }

    @Override
    public ReplicaComponent newComponent(ReplicaContext replica) {
        return new ReplicaTiering(replica, this);
    }
}
