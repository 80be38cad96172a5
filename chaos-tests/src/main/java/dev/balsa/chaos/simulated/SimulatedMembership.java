package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.chaos.workload.MembershipChurn;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;

/** Runs {@link MembershipChurn} in a simulated cluster, and tells when the cluster has come to rest afterwards. */
final class SimulatedMembership {

    private final SimulatedClientProcess process;
    private final MembershipChurn churn;
    private final List<SimulatedMachine> machines;

    SimulatedMembership(SimulatedClientContext context, List<SimulatedMachine> machines) {
        this.process = context.newProcess();
        this.churn = new MembershipChurn(process, context.workload(), true);
        this.machines = machines;
        machines.forEach(SimulatedMachine::enableMembershipChanges);
    }

    void start() {
        process.start(churn, () -> process.random().between(10, 500));
    }

    void finish() {
        churn.finish();
    }

    boolean isSettled() {
        return churn.isSettled();
    }

    /**
     * Whether every machine is a broker again, hosts only its assigned replicas, and leads only where it is preferred.
     */
    boolean isTidy() {
        return machines.stream().allMatch(SimulatedMembership::isTidy);
    }

    private static boolean isTidy(SimulatedMachine machine) {
        MetadataImage image = machine.image();
        if (image.broker(machine.id()) == null) {
            return false;
        }
        for (RaftGroup group : machine.runningReplicas()) {
            PartitionAssignment assignment = image.partition(group.id());
            if (assignment != null && !TopicChurn.owns(assignment.topic())) {
                int position = assignment.partition().brokers().indexOf(machine.id());
                if (position < 0 || (position == 0) != (group.status().role() == Role.LEADER)) {
                    return false;
                }
            }
        }
        return true;
    }
}
