package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.QueueLoad;
import java.util.concurrent.atomic.AtomicLong;

/** Requires all replicas to quiesce and to stay so, even while a consumer waits. No other client may be active. */
record QuiescenceCheck(SimulatedCluster cluster, QueueLoad queues) implements Workload {
    private static final long QUIESCENT_MS = 1_500;

    @Override
    public void check() {
        Clients consumers = new Clients(cluster.context());
        if (cluster.has(Feature.QUEUES)) {
            consumers.start(queues::idleConsumer, 1, 1);
        }
        AtomicLong awakeMs = new AtomicLong(cluster.world().nowMs());
        cluster.waiter()
                .until(
                        Invariant.QUIESCENCE,
                        () -> {
                            if (maxAwakeReplicas() > (keepsMetadataAwake() ? 1 : 0)) {
                                awakeMs.set(cluster.world().nowMs());
                            }
                            return cluster.world().nowMs() - awakeMs.get() > QUIESCENT_MS;
                        },
                        () -> "a broker has " + maxAwakeReplicas() + " awake replicas, although no client writes");
        cluster.world().coverage().allows(Allowance.AWAKE_METADATA_LOG, maxAwakeReplicas() > 0);
        consumers.stop();
    }

    private int maxAwakeReplicas() {
        return cluster.machines().stream()
                .mapToInt(SimulatedMachine::awakeReplicas)
                .max()
                .orElse(0);
    }

    /** Observers keep the metadata log awake, and so do the frequent passes of the garbage collector. */
    private boolean keepsMetadataAwake() {
        return cluster.machines().stream().anyMatch(machine -> machine.observesMetadata() || machine.hasStore());
    }
}
