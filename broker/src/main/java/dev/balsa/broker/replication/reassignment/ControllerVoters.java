package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The target assignment of the metadata group: the intended controllers with their current incarnations. A controller
 * whose disk was replaced rejoins as a new replica and becomes a voter again.
 */
public final class ControllerVoters implements TargetAssignment {
    private final List<ReplicaId> initial;
    private final MetadataSource metadata;
    private final Successors successors;

    public ControllerVoters(List<ReplicaId> initial, MetadataSource metadata, Successors successors) {
        this.successors = successors;
        this.initial = List.copyOf(initial);
        this.metadata = metadata;
    }

    @Override
    public Target target() {
        MetadataImage image = metadata.image();
        List<ReplicaId> voters = new ArrayList<>();
        for (int id : image.membership()
                .controllersOr(initial.stream().map(ReplicaId::brokerId).toList())) {
            BrokerRegistration broker = image.broker(id);
            if (broker == null) {
                initial.stream()
                        .filter(controller -> controller.brokerId() == id)
                        .forEach(voters::add);
            } else {
                voters.add(broker.replicaId());
            }
        }
        return new Target(0, voters);
    }

    @Override
    public LeaderPreference leaderPreference() {
        return successors.preference(metadata.image(), Optional.empty());
    }

    @Override
    public void onReached(Target target) {
        // Nothing to report: the Raft configuration is the only record of these voters.
    }
}
