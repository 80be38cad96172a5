package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.QueueAudit;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.QueueLoad.Cleanup;
import dev.balsa.chaos.workload.QueueLoad.Variant;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.client.TopicPartition;
import dev.balsa.simulation.engine.Randomness;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The queues of a seed. The clients that need no access to the machines belong to the {@link RecordWorkload}. */
final class QueueWorkload implements Workload {
    private final SimulatedCluster cluster;
    private final QueueLoad load;
    private final Clients workers;
    private int pendingLookups;

    QueueWorkload(SimulatedCluster cluster, QueueLoad load) {
        this.cluster = cluster;
        this.load = load;
        this.workers = new Clients(cluster.context());
        if (cluster.world().random("queue state").chance(0.5)) {
            cluster.addOptions(Map.of("log.cleaner.queue.state.bytes", "2KiB"));
        }
        cluster.machines()
                .forEach(machine -> machine.watchElections((replica, _) -> load.onElected(
                        new TopicPartition(replica.topic(), replica.partition()),
                        cluster.world().nowMs(),
                        cluster.clocks().boundMs() > 0)));
    }

    static QueueLoad draw(SimulatedCluster cluster) {
        Randomness random = cluster.world().random("queues");
        Cleanup cleanup = random.chance(0.3) ? Cleanup.NONE : random.pick(List.of(Cleanup.values()));
        Set<Variant> variants =
                EnumSet.of(Variant.MAIN_TOPIC, Variant.SWAPPED_ISOLATION, Variant.DROPS, Variant.FEW_LOCKS);
        variants.removeIf(_ -> random.chance(0.6));
        if (cluster.has(Feature.CLUSTER_RESTORE)) {
            // Every finished record then leaves a trace in the backup.
            variants.add(Variant.RESULTS);
            variants.remove(Variant.DROPS);
        }
        if (random.chance(0.5)) {
            variants.add(Variant.SHARE_SESSIONS);
        } else if (random.chance(0.6)) {
            variants.add(Variant.CONCURRENT);
        }
        if (random.chance(0.7)) {
            variants.add(Variant.POISON);
        }
        return new QueueLoad(cluster.main(), cleanup, variants);
    }

    @Override
    public void setUp() {
        run(cluster.context(), Invariant.LIVENESS, (client, done) -> load.setUp(client, cluster.topicConfigs(), done));
    }

    @Override
    public void start() {
        load.sessionWorkers(
                        this::topicId,
                        (process, broker) -> new SimulatedShareConnection(
                                process, cluster.machines().get(broker)))
                .forEach(factory -> workers.start(factory, 1, 200));
    }

    private UUID topicId(String name) {
        return cluster.machines().stream()
                .flatMap(machine -> Stream.ofNullable(machine.image().topic(name)))
                .findFirst()
                .orElseThrow()
                .id();
    }

    @Override
    public void afterRollback() {
        workers.restart();
        SimulatedClientProcess process = cluster.context().newProcess();
        ScriptedClient client = new ScriptedClient(process, cluster.main());
        pendingLookups++;
        load.findNewRecords(client, () -> {
            pendingLookups--;
            process.stop();
        });
        process.start(client, () -> 1);
    }

    @Override
    public void stop() {
        workers.stop();
    }

    @Override
    public void check() {
        cluster.waiter()
                .until(Invariant.LIVENESS, () -> pendingLookups == 0, () -> "the queues' topics have no end offsets");
        run(cluster.context(), Invariant.QUEUES_DRAIN, (client, done) -> new QueueAudit(load, client).original(done));
    }

    @Override
    public void checkObservations() {
        load.checkDeliveries();
    }

    void auditRestore(SimulatedClientContext restored, BackupLoad backups, String backupId) {
        run(
                restored,
                Invariant.QUEUES_DRAIN,
                (client, done) -> new QueueAudit(load, client).restored(backups, backupId, done));
    }

    private void run(SimulatedClientContext context, Invariant invariant, BiConsumer<ScriptedClient, Runnable> steps) {
        SimulatedClientProcess process = context.newProcess();
        ScriptedClient client = new ScriptedClient(process, context.workload());
        AtomicBoolean isDone = new AtomicBoolean();
        steps.accept(client, () -> isDone.set(true));
        process.start(client, () -> 1);
        cluster.waiter().until(invariant, isDone::get, client::obstacle);
        process.stop();
    }
}
