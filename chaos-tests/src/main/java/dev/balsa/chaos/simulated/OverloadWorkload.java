package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.Flooder;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Gives each broker one core for the whole run, and has the topic that floods write to. Other faults explain any
 * election during the plan, so it overloads the cluster once more at the end, and then requires the leaders to stay.
 */
final class OverloadWorkload implements Workload {
    private static final int PARTITIONS = 24;
    private static final int RECORD_BYTES = 100;

    /**
     * For each event loop. One message of a flood can then take a quarter of an election timeout. With less, peers
     * cannot tell a busy loop from a stuck one, whose leaders they have to replace.
     */
    private static final int CHECK_CPU_PERCENT = 1;

    private static final int CHECK_FLOODS = 3;
    private static final int CHECK_RECORDS_PER_SECOND = 500;
    private static final long CHECK_MS = 10_000;
    private static final long RECOVERY_MS = 2_000;

    /** The reasons of the elections that the leader did not ask for. */
    private static final Set<CampaignReason> SUSPICIONS =
            Set.of(CampaignReason.LEADER_TIMEOUT, CampaignReason.LEADER_UNREACHABLE, CampaignReason.QUORUM_LOST);

    private final SimulatedCluster cluster;

    OverloadWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        cluster.machines().forEach(machine -> machine.addCpuLimit(100));
    }

    private static WorkloadContext topic(SimulatedClientContext context) {
        return context.workload().withTopic(context.workload().topic() + Flooder.TOPIC_SUFFIX, PARTITIONS);
    }

    /** Starts a flood, and returns the action that ends it. */
    static Runnable flood(SimulatedClientContext context, int recordsPerSecond) {
        Clients clients = new Clients(context);
        Supplier<Flooder> flooder =
                clients.start(process -> new Flooder(process, topic(context), recordsPerSecond, RECORD_BYTES), 0, 0);
        return () -> {
            clients.stop();
            clients.crash(0, 0);
            Coverage coverage = context.world().coverage();
            coverage.count(Coverage.Event.FLOOD_RECORDS_OFFERED, flooder.get().offered());
            coverage.count(Coverage.Event.FLOOD_RECORDS_WRITTEN, flooder.get().acknowledged());
        };
    }

    @Override
    public void setUp() {
        cluster.createTopic(topic(cluster.context()), Map.of());
    }

    @Override
    public void check() {
        Map<RaftGroupId, Integer> terms = new HashMap<>();
        leaders().forEach(leader -> terms.merge(leader.id(), leader.status().term(), Math::max));
        Coverage coverage = cluster.world().coverage();
        long writtenBefore = coverage.get(Coverage.Event.FLOOD_RECORDS_WRITTEN);

        cluster.machines().forEach(machine -> machine.addCpuLimit(CHECK_CPU_PERCENT * machine.eventLoops()));
        List<Runnable> floods = Stream.generate(() -> flood(cluster.context(), CHECK_RECORDS_PER_SECOND))
                .limit(CHECK_FLOODS)
                .toList();
        watchLeaders(terms, CHECK_MS);
        floods.forEach(Runnable::run);
        cluster.machines().forEach(machine -> machine.removeCpuLimit(CHECK_CPU_PERCENT * machine.eventLoops()));
        watchLeaders(terms, RECOVERY_MS);

        if (coverage.get(Coverage.Event.FLOOD_RECORDS_WRITTEN) == writtenBefore) {
            throw Invariant.OVERLOAD.violation("The cluster acknowledged no record in " + CHECK_MS + " ms of overload");
        }
        coverage.count(Invariant.OVERLOAD, terms.size());
    }

    /** Checks only the next term of each group, since a later one may follow a handover that has failed. */
    private void watchLeaders(Map<RaftGroupId, Integer> terms, long durationMs) {
        long endMs = cluster.world().nowMs() + durationMs;
        cluster.waiter().until(() -> {
            leaders().forEach(leader -> {
                CampaignReason reason = leader.status().campaignReason();
                if (leader.status().term() == terms.getOrDefault(leader.id(), -1) + 1 && SUSPICIONS.contains(reason)) {
                    GroupDescriptor replica = leader.log().descriptor();
                    throw Invariant.OVERLOAD.violation("Overload alone has caused an election of " + replica.topic()
                            + "-" + replica.partition() + ", for the reason " + reason);
                }
            });
            return cluster.world().nowMs() >= endMs;
        });
    }

    private Stream<RaftGroup> leaders() {
        return cluster.machines().stream()
                .flatMap(machine -> machine.runningReplicas().stream())
                .filter(replica ->
                        replica.status().self().equals(replica.status().leader()));
    }
}
