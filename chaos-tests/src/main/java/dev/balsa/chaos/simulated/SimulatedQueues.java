package dev.balsa.chaos.simulated;

import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.chaos.workload.QueueAudit;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.QueueLoad.Cleanup;
import dev.balsa.chaos.workload.QueueLoad.Variant;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Draws the queue workload of a seed, and runs its steps before and after the faults. */
final class SimulatedQueues {
    private static final String INVARIANT = "queues-drain";
    private static final long QUIESCENT_MS = 1_500;
    private static final long WATCH_MS = 20;

    private final SimulatedClientContext context;
    private final QueueLoad load;
    private final List<SimulatedMachine> machines;
    private final List<SimulatedClientProcess> workers = new ArrayList<>();
    private final Map<RaftGroupId, Integer> terms = new HashMap<>();

    SimulatedQueues(SimulatedClientContext context, List<SimulatedMachine> machines, QueueLoad load) {
        this.machines = machines;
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
        if (random.chance(0.5)) {
            variants.add(Variant.SHARE_SESSIONS);
        }
        return new QueueLoad(context.workload(), cleanup, variants, coverage);
    }

    void setUp(Map<String, String> tiering) {
        run(context, (client, done) -> load.setUp(client, tiering, done));
    }

    /** Starts the clients that need access to the machines. */
    void start() {
        for (var factory : load.sessionWorkers(
                this::topicId, (process, broker) -> new SimulatedShareConnection(process, machines.get(broker)))) {
            SimulatedClientProcess process = context.newProcess();
            process.start(factory.apply(process), () -> process.random().between(1, 200));
            workers.add(process);
        }
        watchFailovers();
    }

    void stop() {
        workers.forEach(SimulatedClientProcess::stop);
    }

    private UUID topicId(String name) {
        return machines.stream()
                .flatMap(machine -> Stream.ofNullable(machine.image().topic(name)))
                .findFirst()
                .orElseThrow()
                .id();
    }

    /** One clock cannot move the cluster time. */
    private void watchFailovers() {
        if (machines.stream().filter(SimulatedMachine::hasClockJumped).count() > 1) {
            machines.forEach(this::reportFailovers);
        }
        context.world().queue().in(SimulatedRun.us(WATCH_MS), this::watchFailovers);
    }

    private void reportFailovers(SimulatedMachine machine) {
        for (RaftGroup group : machine.runningReplicas()) {
            PartitionAssignment partition = machine.image().partition(group.id());
            RaftStatus status = group.status();
            if (partition != null
                    && status.leader() != null
                    && status.term() > terms.getOrDefault(group.id(), 0)
                    && load.topics().contains(partition.topic())) {
                terms.put(group.id(), status.term());
                long nowMs = context.world().nowMs();
                load.excuseShortDelays(nowMs - WATCH_MS, nowMs);
            }
        }
    }

    void audit() {
        run(context, (client, done) -> new QueueAudit(load, client).original(done));
    }

    void auditRestore(SimulatedClientContext restored, BackupLoad backups, String backupId) {
        run(restored, (client, done) -> new QueueAudit(load, client).restored(backups, backupId, done));
    }

    /** Requires all replicas to stay quiescent while consumers wait for records. No other client may be active. */
    void awaitQuiescence() {
        SimulatedClientProcess process = context.newProcess();
        process.start(load.idleConsumer(process), () -> 1);
        AtomicLong awakeMs = new AtomicLong(process.nowMs());
        new Waiter(context.world())
                .until(
                        "queues-quiesce",
                        () -> {
                            // Observers keep the metadata log awake, and so do the frequent passes of the garbage
                            // collector.
                            int allowed = machines.stream()
                                            .anyMatch(machine -> machine.observesMetadata() || machine.hasStore())
                                    ? 1
                                    : 0;
                            if (machines.stream().anyMatch(machine -> machine.awakeReplicas() > allowed)) {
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
