package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.chaos.workload.QueueAudit;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.QueueLoad.Cleanup;
import dev.balsa.chaos.workload.QueueLoad.Variant;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.simulation.engine.Randomness;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/** Draws the queue workload of a seed, and runs its steps before and after the faults. */
final class SimulatedQueues {
    private static final String INVARIANT = "queues-drain";
    private static final long QUIESCENT_MS = 1_500;

    private final SimulatedClientContext context;
    private final QueueLoad load;

    SimulatedQueues(SimulatedClientContext context, QueueLoad load) {
        this.context = context;
        this.load = load;
    }

    static QueueLoad draw(SimulatedClientContext context, Set<Feature> features, Coverage coverage) {
        Randomness random = context.world().random("queues");
        Cleanup cleanup = random.chance(0.3) ? Cleanup.NONE : random.pick(List.of(Cleanup.values()));
        Set<Variant> variants =
                EnumSet.of(Variant.MAIN_TOPIC, Variant.SWAPPED_ISOLATION, Variant.DROPS, Variant.FEW_LOCKS);
        variants.removeIf(_ -> random.chance(0.6));
        if (features.contains(Feature.CLUSTER_RESTORE)) {
            // Every finished record then leaves a trace in the backup.
            variants.add(Variant.RESULTS);
            variants.remove(Variant.DROPS);
        }
        QueueLoad load = new QueueLoad(context.workload(), cleanup, variants, coverage);
        if (features.contains(Feature.CLOCK_JUMPS)) {
            load.expectClockJumps();
        }
        return load;
    }

    void setUp(Map<String, String> tiering) {
        run(context, (client, done) -> load.setUp(client, tiering, done));
    }

    void audit() {
        run(context, (client, done) -> new QueueAudit(load, client).original(done));
    }

    void auditRestore(SimulatedClientContext restored, BackupLoad backups, String backupId) {
        run(restored, (client, done) -> new QueueAudit(load, client).restored(backups, backupId, done));
    }

    /** Requires all replicas to stay quiescent while consumers wait for records. No other client may be active. */
    void awaitQuiescence(List<SimulatedMachine> machines) {
        SimulatedClientProcess process = context.newProcess();
        process.start(load.idleConsumer(process), () -> 1);
        AtomicLong awakeMs = new AtomicLong(process.nowMs());
        new Waiter(context.world())
                .until(
                        "queues-quiesce",
                        () -> {
                            if (machines.stream().anyMatch(SimulatedMachine::hasAwakeReplicas)) {
                                awakeMs.set(process.nowMs());
                            }
                            return process.nowMs() - awakeMs.get() > QUIESCENT_MS;
                        },
                        () -> "replicas are awake although the queues are empty");
        process.stop();
    }

    private static void run(SimulatedClientContext cluster, BiConsumer<ScriptedClient, Runnable> steps) {
        SimulatedClientProcess process = cluster.newProcess();
        ScriptedClient client = new ScriptedClient(process, cluster.workload());
        AtomicBoolean isDone = new AtomicBoolean();
        steps.accept(client, () -> isDone.set(true));
        process.start(client, () -> 1);
        new Waiter(cluster.world()).until(INVARIANT, isDone::get, client::obstacle);
        process.stop();
    }
}
