package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Determines which Raft groups would survive the loss of any one broker, from the Raft cores themselves and not from
 * any report.
 */
final class RedundancyOracle {
    static final Comparator<RaftStatus> BY_LOG =
            Comparator.comparingInt(RaftStatus::lastTerm).thenComparingLong(RaftStatus::lastIndex);

    private final List<SimulatedMachine> machines;
    private final int disruptions;
    private final Map<String, Long> commitIndexes = new TreeMap<>();
    private final Map<String, Integer> voterCounts = new TreeMap<>();

    /** The groups that are meant to have one or two voters. Health promises only that these are in sync. */
    private final Set<String> withoutRedundancy = new HashSet<>();

    /** Records what is committed now, just before a health check is sent. */
    RedundancyOracle(List<SimulatedMachine> machines) {
        this.machines = machines;
        this.disruptions = disruptions();
        replicas().forEach((partition, replicas) -> {
            voterCounts.put(partition, newest(replicas).voters().size());
            replicas.stream()
                    .filter(replica -> replica.commitIndex() > 0)
                    .forEach(replica -> commitIndexes.merge(partition, replica.commitIndex(), Math::max));
        });
    }

    /**
     * Describes each group without redundancy. Empty if a process or a replica stopped meanwhile, because the check may
     * have preceded that.
     */
    List<String> atRisk(Coverage coverage) {
        if (disruptions() != disruptions) {
            return List.of();
        }
        List<String> atRisk = new ArrayList<>();
        Map<String, List<RaftStatus>> all = replicas();
        commitIndexes.forEach((partition, commitIndex) -> {
            List<RaftStatus> replicas = all.getOrDefault(partition, List.of());
            Configuration newest = newest(replicas);
            List<ReplicaId> voters = newest.voters();
            List<ReplicaId> usable = replicas.stream()
                    .filter(replica -> replica.role() != Role.HALTED && replica.durableIndex() >= commitIndex)
                    .filter(replica -> newest.isVoter(replica.self(), replica.logId()))
                    .map(RaftStatus::self)
                    .toList();
            // An operator may have lowered the replication factor and raised it again since the check was sent.
            boolean hasShrunk =
                    voters.size() < Math.min(ClusterShape.REDUNDANCY, voterCounts.getOrDefault(partition, 0));
            int lost = withoutRedundancy.contains(partition)
                            || coverage.allows(Allowance.SHRUNK_DURING_HEALTH_CHECK, hasShrunk)
                    ? 0
                    : 1;
            if (usable.size() - lost <= voters.size() / 2) {
                atRisk.add(partition + " has the voters " + voters + ", of which only " + usable
                        + " are running and have index " + commitIndex);
            }
        });
        return atRisk;
    }

    private static Configuration newest(List<RaftStatus> replicas) {
        return replicas.stream().max(BY_LOG).map(RaftStatus::configuration).orElse(Configuration.EMPTY);
    }

    /** Returns the lower of the numbers before and after a move. */
    private static int intendedVoters(SimulatedMachine machine, RaftGroupId group) {
        if (group.equals(RaftGroupId.METADATA)) {
            return machine.initialControllers();
        }
        PartitionAssignment assignment = machine.image().partition(group);
        return assignment == null
                ? ClusterShape.REDUNDANCY
                : Math.min(
                        assignment.partition().brokers().size(),
                        assignment.partition().currentBrokers().size());
    }

    private int disruptions() {
        return machines.stream().mapToInt(SimulatedMachine::disruptions).sum();
    }

    private Map<String, List<RaftStatus>> replicas() {
        Map<String, List<RaftStatus>> replicas = new TreeMap<>();
        for (SimulatedMachine machine : machines) {
            for (RaftGroup group : machine.runningReplicas()) {
                GroupDescriptor descriptor = group.log().descriptor();
                // The replicas of a topic that is being deleted disappear one by one.
                if (!TopicChurn.owns(descriptor.topic())) {
                    String partition = descriptor.topic() + "-" + descriptor.partition();
                    replicas.computeIfAbsent(partition, _ -> new ArrayList<>()).add(group.status());
                    if (intendedVoters(machine, group.id()) < ClusterShape.REDUNDANCY) {
                        withoutRedundancy.add(partition);
                    }
                }
            }
        }
        return replicas;
    }
}
