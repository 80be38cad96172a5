package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;

/**
 * Breaks random links in one or both directions, but leaves a path between any two brokers. A client that uses only one
 * broker must then complete a {@link ServiceProbe}, whichever broker that is.
 */
record PartialPartitionCheck(SimulatedCluster cluster) implements Workload {
    private static final long RECOVERY_MS = 5_000;

    private record Link(int from, int to) {}

    @Override
    public void check() {
        SimulatedNetwork network = cluster.context().network();
        List<SimulatedMachine> brokers = cluster.machines().stream()
                .filter(machine -> !machine.runningReplicas().isEmpty())
                .toList();
        List<Link> broken = draw(brokers);
        broken.forEach(link -> network.cut(link.from(), link.to()));
        List<ServiceProbe> probes = brokers.stream()
                .map(broker -> ServiceProbe.start(cluster.context().on(List.of(broker))))
                .toList();
        cluster.waiter()
                .until(
                        Invariant.PARTIAL_PARTITION,
                        () -> probes.stream().allMatch(ServiceProbe::isDone),
                        () -> "without " + broken + ", the brokers' clients report "
                                + probes.stream()
                                        .map(probe -> probe.isDone() ? "success" : probe.lastFailure())
                                        .toList());
        broken.forEach(link -> network.heal(link.from(), link.to()));
        cluster.waiter().advance(RECOVERY_MS);
    }

    /** Spares a random spanning tree. */
    private List<Link> draw(List<SimulatedMachine> brokers) {
        Randomness random = cluster.world().random("partial-partition");
        List<SimulatedMachine> rest = new ArrayList<>(brokers);
        List<Integer> joined = new ArrayList<>();
        List<Link> broken = new ArrayList<>();
        while (!rest.isEmpty()) {
            SimulatedMachine next = random.pick(rest);
            rest.remove(next);
            int spared = joined.isEmpty() ? -1 : random.pick(joined);
            for (int other : joined) {
                if (other != spared && (broken.isEmpty() || random.chance(0.6))) {
                    broken.add(new Link(next.host(), other));
                    if (random.chance(0.7)) {
                        broken.add(new Link(other, next.host()));
                    }
                }
            }
            joined.add(next.host());
        }
        return broken;
    }
}
