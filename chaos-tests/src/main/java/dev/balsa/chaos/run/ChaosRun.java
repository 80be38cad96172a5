package dev.balsa.chaos.run;

import dev.balsa.chaos.cluster.BrokerCores;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.ElectionWatch;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.nemesis.BootstrapCrashes;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.BulkLoad;
import dev.balsa.chaos.workload.Flooder;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.ReplicaDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs a workload under a fault plan and records the history. Has the same requirements as {@link LabCluster}. Stops
 * everything it started, even on failure.
 */
public final class ChaosRun {
    private static final int REPLICAS = 3;
    /**
     * The time that Kafka's producer may need to return to a recovered broker: a request timeout, a connection timeout,
     * and the backoffs for reconnecting, metadata and retries.
     */
    private static final int KAFKA_RECOVERY_MS = 10_000;

    private final RunOptions options;
    private final BooleanSupplier shouldStop;
    private final Consumer<String> progress;

    /** @param progress receives one line per phase */
    public ChaosRun(RunOptions options, Consumer<String> progress) {
        this(options, () -> false, progress);
    }

    /**
     * @param shouldStop polled during the fault phase; stopping early voids the history unless it shows an anomaly
     * @param progress receives one line per phase
     */
    public ChaosRun(RunOptions options, BooleanSupplier shouldStop, Consumer<String> progress) {
        this.options = options;
        this.shouldStop = shouldStop;
        this.progress = progress;
    }

    /**
     * Once the cluster's machines exist, any failure ends the history with its cause and makes it void.
     *
     * @param historyFile the file to create or overwrite
     * @throws IOException if the machines cannot be created or the history cannot be written
     */
    public void run(Path historyFile) throws IOException, InterruptedException {
        Path parent = historyFile.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        HistoryHeader header = new HistoryHeader(
                options.name(),
                options.plan().seed(),
                options.lab().brokers(),
                PlanText.lines(options.plan()),
                options.replay(),
                Instant.now().toString(),
                true,
                options.minimumActivity(),
                limits());
        try (HistoryWriter history = HistoryWriter.create(historyFile, header, System::nanoTime)) {
            try (LabCluster cluster = LabCluster.create(
                    options.lab().forRun(options.loads(), options.plan().seed()),
                    (broker, exitCode, isExpected) ->
                            history.event(new HistoryEvent.BrokerExited(broker, exitCode, isExpected)))) {
                StepGuard guard = new StepGuard(history, cluster::healthFindings, progress);
                guard.attempt(() -> run(cluster, history, guard));
                new StepGuard(history, List::of, progress).attempt(cluster::close);
            }
        }
    }

    private HistoryHeader.Limits limits() {
        HistoryHeader.Limits limits = HistoryHeader.Limits.DEFAULT;
        return options.loads().contains(LoadKind.KAFKA)
                ? new HistoryHeader.Limits(limits.gapMs(), limits.recoveryMs() + KAFKA_RECOVERY_MS)
                : limits;
    }

    private void run(LabCluster cluster, HistoryWriter history, StepGuard guard)
            throws IOException, InterruptedException {
        String brokers = cluster.hosts().size() + " brokers, whose numbers of event loops are "
                + cluster.hosts().stream()
                        .map(host -> BrokerCores.eventLoops(options.plan().seed(), host.id()))
                        .toList();
        progress.accept("starting " + brokers);
        history.event(new HistoryEvent.Note(brokers, null));
        BootstrapCrashes.start(cluster, options.plan(), history);
        cluster.awaitHealth(LabCluster.START_TIMEOUT);
        try (ElectionWatch elections = new ElectionWatch(history, cluster.hosts(), createTopics(cluster));
                Load load = new Load(
                        options.loads(),
                        new Bootstrap(cluster.bootstrap(), cluster.workloadSecurity()),
                        cluster.kafkaBootstrap(),
                        WorkloadContext.of(history, RunOptions.TOPIC, options.partitions(), RunOptions.GROUP),
                        options.idlePartitions(),
                        options.sendsPerSecond())) {
            Plan plan = options.plan();
            // A drifting clock jumps back when it is healed.
            if (!Collections.disjoint(
                    PlanGenerator.kindsOf(plan), Set.of(FaultKind.CLOCK_JUMP, FaultKind.CLOCK_DRIFT))) {
                load.expectClockJumps();
            }
            Phases phases = new Phases(history, load, progress);
            phases.quiet(options.quietMs());
            Nemesis nemesis = new Nemesis(cluster, history, plan.seed(), RunOptions.TOPIC, load);
            // Recovery time excludes JVM startup, which depends on how much CPU the workload leaves.
            if (phases.faults(nemesis, plan, shouldStop, cluster::awaitStarted)) {
                phases.finish(guard, () -> cluster.awaitHealth(healTimeout()), elections::poll);
            }
        }
    }

    /** The last fault may leave all of the bulk topic to be copied. */
    private Duration healTimeout() {
        return options.loads().contains(LoadKind.BULK) ? LabCluster.START_TIMEOUT : Phases.HEAL_TIMEOUT;
    }

    /** Creates the topics and returns the partition names by Raft group id. */
    private Map<Long, String> createTopics(LabCluster cluster) {
        Map<Long, String> names = new HashMap<>();
        names.put(0L, "@metadata");
        Map<String, String> configs =
                options.loads().contains(LoadKind.TIERING) ? TieredTopics.configs(2_000, 1) : Map.of();
        names.putAll(createTopic(cluster, RunOptions.TOPIC, options.partitions(), configs));
        if (!options.idlePartitions().isEmpty()) {
            names.putAll(createTopic(
                    cluster, RunOptions.IDLE_TOPIC, options.idlePartitions().size(), configs));
        }
        if (options.loads().contains(LoadKind.BULK)) {
            names.putAll(createTopic(cluster, RunOptions.TOPIC + BulkLoad.SUFFIX, BulkLoad.PARTITIONS, Map.of()));
        }
        if (PlanGenerator.kindsOf(options.plan()).contains(FaultKind.FLOOD)) {
            // The floods of a long run would otherwise fill the disks.
            Map<String, String> expiring = Map.of("segment.ms", "30000", "retention.ms", "30000");
            names.putAll(
                    createTopic(cluster, RunOptions.TOPIC + Flooder.TOPIC_SUFFIX, Load.FLOOD_PARTITIONS, expiring));
        }
        return names;
    }

    private Map<Long, String> createTopic(
            LabCluster cluster, String topic, int partitions, Map<String, String> configs) {
        int brokers = options.lab().brokers();
        Map<Long, String> names = new HashMap<>();
        try (BalsaAdmin admin = cluster.admin(LabCluster.START_TIMEOUT.toMillis())) {
            admin.createTopic(new NewTopic(topic, partitions, Math.min(REPLICAS, brokers), configs));
            for (int broker = 1; broker <= brokers; broker++) {
                for (ReplicaDescription replica : admin.listReplicas(cluster.endpoint(broker), topic)) {
                    names.put(replica.groupId(), replica.partition().toString());
                }
            }
        }
        return names;
    }
}
