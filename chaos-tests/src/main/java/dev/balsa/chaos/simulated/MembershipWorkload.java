package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.MembershipChurn;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs {@link MembershipChurn} in a simulated cluster, which must come to rest afterwards. */
final class MembershipWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final Clients clients;
    private final BooleanSupplier suspendsMoves;
    private @Nullable MembershipChurn churn;

    MembershipWorkload(SimulatedCluster cluster, BooleanSupplier suspendsMoves) {
        this.cluster = cluster;
        this.suspendsMoves = suspendsMoves;
        this.clients = new Clients(cluster.context());
        cluster.machines().forEach(SimulatedMachine::enableMembershipChanges);
    }

    @Override
    public void start() {
        churn = clients.start(process -> new MembershipChurn(process, cluster.main(), true), 10, 500)
                .get();
        churn.suspendWhile(suspendsMoves);
    }

    @Override
    public void settle() {
        Objects.requireNonNull(churn).finish();
        if (!cluster.has(Feature.MOVES)) {
            awaitRest();
        }
    }

    /** Moves go on until the {@link RecordWorkload} stops. */
    @Override
    public void stop() {
        awaitRest();
        clients.stop();
    }

    private void awaitRest() {
        cluster.waiter()
                .until(
                        Invariant.MEMBERSHIP,
                        Objects.requireNonNull(churn)::isSettled,
                        () -> "the membership changes are incomplete: "
                                + Objects.requireNonNull(churn).describeStatus());
        cluster.waiter()
                .until(
                        Invariant.MEMBERSHIP,
                        () -> cluster.machines().stream().allMatch(this::isTidy),
                        () -> "a broker is missing, keeps a removed replica, or leads where it is not preferred");
    }

    /**
     * Whether the machine is a broker again, hosts only its assigned replicas, and leads only where it is preferred.
     * An operator's transfer overrides the preference.
     */
    private boolean isTidy(SimulatedMachine machine) {
        MetadataImage image = machine.image();
        if (image.broker(machine.id()) == null) {
            return false;
        }
        for (RaftGroup group : machine.runningReplicas()) {
            PartitionAssignment assignment = image.partition(group.id());
            if (assignment != null && !TopicChurn.owns(assignment.topic())) {
                int position = assignment.partition().brokers().indexOf(machine.id());
                boolean isMisplaced = (position == 0) != (group.status().role() == Role.LEADER);
                if (position < 0 || (isMisplaced && !cluster.has(Feature.MOVES))) {
                    return false;
                }
            }
        }
        return true;
    }
}
