package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.Relocator;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** Runs a {@link Relocator} on the main topic, whose moves must complete after the faults. */
final class RelocationWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final Clients clients;
    private final BooleanSupplier awaitsHealth;
    private boolean isFinishing;

    /** @param awaitsHealth whether the operator waits for a healthy cluster, which a throttled copy would delay */
    RelocationWorkload(SimulatedCluster cluster, BooleanSupplier awaitsHealth) {
        this.cluster = cluster;
        this.clients = new Clients(cluster.context());
        this.awaitsHealth = awaitsHealth;
    }

    @Override
    public void start() {
        ClusterShape shape = cluster.shape();
        clients.start(
                process -> new Relocator(
                        process,
                        cluster.main(),
                        shape.minReplicas(),
                        shape.maxReplicas(),
                        () -> isFinishing || awaitsHealth.getAsBoolean()),
                /* minPauseMs= */ 10,
                /* maxPauseMs= */ 200);
    }

    @Override
    public void settle() {
        isFinishing = true;
    }

    @Override
    public void check() {
        cluster.waiter().until(Invariant.MEMBERSHIP, () -> moving().isEmpty(), () -> "these still move: " + moving());
        clients.stop();
    }

    private List<PartitionImage> moving() {
        var topic = SimulatedMachine.newestImage(cluster.machines())
                .topic(cluster.main().topic());
        return Objects.requireNonNull(topic).partitions().stream()
                .filter(PartitionImage::isReassigning)
                .toList();
    }
}
