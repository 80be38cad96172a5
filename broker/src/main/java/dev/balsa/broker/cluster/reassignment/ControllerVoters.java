package dev.balsa.broker.cluster.reassignment;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;

/**
 * The target assignment of the metadata group: the initial controllers with their current incarnations. A controller
 * whose disk was replaced rejoins as a new replica and becomes a voter again.
 */
public final class ControllerVoters implements TargetAssignment {
    private final List<ReplicaId> initial;
    private final MetadataSource metadata;

    public ControllerVoters(List<ReplicaId> initial, MetadataSource metadata) {
        this.initial = List.copyOf(initial);
        this.metadata = metadata;
    }

    @Override
    public Target target() {
        MetadataImage image = metadata.image();
        List<ReplicaId> voters = new ArrayList<>();
        for (ReplicaId controller : initial) {
            BrokerRegistration broker = image.broker(controller.brokerId());
            voters.add(broker == null ? controller : broker.replicaId());
        }
        return new Target(0, voters);
    }

    @Override
    public void onReached(Target target) {
        // Nothing to report: the Raft configuration is the only record of these voters.
    }
}
