package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import java.util.ArrayList;
import java.util.List;

/** A group whose members restart with other protocols. After the faults, they must share all partitions. */
final class MixedGroupWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final MixedGroupOracle oracle;
    private final List<MixedGroupClient> members = new ArrayList<>();

    MixedGroupWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.oracle =
                new MixedGroupOracle(cluster.main().rollbacks(), cluster.world().coverage());
        for (String instanceId : List.of("", "", "static")) {
            members.add(new MixedGroupClient(cluster, oracle, members.size(), instanceId));
        }
    }

    @Override
    public void start() {
        members.forEach(MixedGroupClient::start);
    }

    @Override
    public void settle() {
        members.forEach(MixedGroupClient::settle);
    }

    @Override
    public void stop() {
        int partitions = cluster.context().workload().partitions().size();
        cluster.waiter()
                .until(
                        Invariant.MIXED_GROUP,
                        () -> members.stream().allMatch(MixedGroupClient::isStable) && oracle.isCovered(partitions),
                        () -> "the mixed group is not stable; its members have " + oracle);
        members.forEach(MixedGroupClient::stop);
    }

    @Override
    public void check() {
        oracle.verify();
    }
}
