package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import java.util.ArrayList;
import java.util.List;

/** A classic group of two dynamic members and a static one, which must become stable after the faults. */
final class ClassicGroupWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final ClassicGroupOracle oracle;
    private final List<ClassicGroupClient> members = new ArrayList<>();

    ClassicGroupWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.oracle = new ClassicGroupOracle(
                cluster.main().rollbacks(), cluster.world().coverage());
        for (String instanceId : List.of("", "", "static")) {
            members.add(
                    new ClassicGroupClient(cluster.context(), cluster.machines(), oracle, members.size(), instanceId));
        }
    }

    @Override
    public void start() {
        members.forEach(ClassicGroupClient::start);
    }

    @Override
    public void settle() {
        members.forEach(ClassicGroupClient::settle);
    }

    @Override
    public void stop() {
        cluster.waiter()
                .until(
                        Invariant.CLASSIC_GROUP,
                        () -> members.stream().allMatch(ClassicGroupClient::isStable),
                        () -> "the classic group is not stable");
        members.forEach(ClassicGroupClient::stop);
    }

    @Override
    public void check() {
        oracle.verify();
    }
}
