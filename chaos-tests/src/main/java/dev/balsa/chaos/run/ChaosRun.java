package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.ElectionWatch;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.nemesis.BootstrapCrashes;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.nemesis.PlanTime;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.ReplicaDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs a workload under a fault plan and records the history. Has the same requirements as {@link LabCluster}. Stops
 * everything it started, even on failure.
 */
public final class ChaosRun {
    private static final int REPLICAS = 3;
    private static final long START_TIMEOUT_MS = 60_000;
    private static final long HEAL_TIMEOUT_MS = 60_000;
    private static final long READ_TIMEOUT_MS = 60_000;
    /** Duration of traffic after healing, to detect partitions that do not recover. */
    private static final long RECOVERY_TRAFFIC_MS = 5_000;

    /** Allows for several rebalances that each wait for a session to expire. */
    private static final long KAFKA_PROGRESS_TIMEOUT_MS = 120_000;

    /**
     * The time that Kafka's producer may need to return to a recovered broker: a request timeout, a connection timeout,
     * and the backoffs for reconnecting, metadata and retries.
     */
    private static final int KAFKA_RECOVERY_MS = 10_000;

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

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
     * @param historyFile the file to create or overwrite
     * @throws IOException if the harness fails, which leaves a truncated, void history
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
                    options.lab(),
                    (broker, exitCode, isExpected) ->
                            history.event(new HistoryEvent.BrokerExited(broker, exitCode, isExpected)))) {
                run(cluster, history);
            }
        }
    }

    private HistoryHeader.Limits limits() {
        HistoryHeader.Limits limits = HistoryHeader.Limits.DEFAULT;
        return options.loads().contains(LoadKind.KAFKA)
                ? new HistoryHeader.Limits(limits.gapMs(), limits.recoveryMs() + KAFKA_RECOVERY_MS)
                : limits;
    }

    private void run(LabCluster cluster, HistoryWriter history) throws IOException, InterruptedException {
        progress.accept("starting " + options.lab().brokers() + " brokers");
        if (options.loads().contains(LoadKind.KAFKA)) {
            cluster.enableKafkaListeners();
        }
        BootstrapCrashes.start(cluster, options.plan(), history);
        cluster.awaitHealth(START_TIMEOUT_MS);
        try (ElectionWatch elections = new ElectionWatch(history, cluster.hosts(), createTopics(cluster));
                Load load = new Load(
                        options.loads(),
                        new Bootstrap(cluster.bootstrap(), cluster.workloadSecurity()),
                        cluster.kafkaBootstrap(),
                        history,
                        RunOptions.TOPIC,
                        options.partitions(),
                        options.idlePartitions(),
                        options.sendsPerSecond(),
                        RunOptions.GROUP)) {
            begin(history, Phase.QUIET, "traffic without faults");
            if (PlanGenerator.kindsOf(options.plan()).contains(FaultKind.CLOCK_JUMP)) {
                load.expectClockJumps();
            }
            load.start();
            PlanTime.elapse(options.quietMs());
            load.awaitKafkaProgress(KAFKA_PROGRESS_TIMEOUT_MS);
            injectFaults(cluster, history, load);
            if (shouldStop.getAsBoolean()) {
                progress.accept("stopping early");
                return;
            }
            PlanTime.elapse(RECOVERY_TRAFFIC_MS);
            boolean hasResumed = attempt(history, () -> load.awaitKafkaProgress(KAFKA_PROGRESS_TIMEOUT_MS));
            boolean isRead = attempt(history, () -> finalRead(cluster, history, load));
            elections.poll();
            if (hasResumed && isRead) {
                begin(history, Phase.END, "done");
            }
        }
    }

    private void finalRead(LabCluster cluster, HistoryWriter history, Load load) throws IOException {
        cluster.awaitHealth(HEAL_TIMEOUT_MS);
        load.stop();
        begin(history, Phase.FINAL_READ, "reading everything");
        load.readAll(READ_TIMEOUT_MS);
    }

    /** Runs a step that needs a recovered cluster. If it fails, records the cause in the history and returns false. */
    private boolean attempt(HistoryWriter history, Step step) throws InterruptedException {
        try {
            step.run();
            return true;
        } catch (IOException e) {
            history.event(new HistoryEvent.Note(String.valueOf(e.getMessage()), null));
            progress.accept(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Creates the topics and returns the partition names by Raft group id. */
    private Map<Long, String> createTopics(LabCluster cluster) {
        Map<Long, String> names = new HashMap<>();
        names.put(0L, "@metadata");
        names.putAll(createTopic(cluster, RunOptions.TOPIC, options.partitions()));
        if (!options.idlePartitions().isEmpty()) {
            names.putAll(createTopic(
                    cluster, RunOptions.IDLE_TOPIC, options.idlePartitions().size()));
        }
        return names;
    }

    private Map<Long, String> createTopic(LabCluster cluster, String topic, int partitions) {
        int brokers = options.lab().brokers();
        Map<Long, String> names = new HashMap<>();
        try (BalsaAdmin admin = cluster.admin(START_TIMEOUT_MS)) {
            admin.createTopic(new NewTopic(topic, partitions, Math.min(REPLICAS, brokers)));
            for (int broker = 1; broker <= brokers; broker++) {
                for (ReplicaDescription replica : admin.listReplicas(cluster.endpoint(broker), topic)) {
                    names.put(replica.groupId(), replica.partition().toString());
                }
            }
        }
        return names;
    }

    private void injectFaults(LabCluster cluster, HistoryWriter history, Load load)
            throws IOException, InterruptedException {
        try (Nemesis nemesis = new Nemesis(cluster, history, options.plan().seed(), RunOptions.TOPIC, load::crash)) {
            nemesis.resolveTargets(options.plan());
            begin(
                    history,
                    Phase.FAULTS,
                    options.plan().faults().size() + " faults in "
                            + options.plan().durationMs() / 1_000 + " s");
            int injected = nemesis.run(options.plan(), shouldStop);
            if (!shouldStop.getAsBoolean()) {
                // Recovery time excludes JVM startup, which depends on how much CPU the workload leaves.
                cluster.awaitStarted();
                begin(history, Phase.HEALED, injected + " faults injected and healed");
            }
        }
    }

    private void begin(HistoryWriter history, Phase phase, String message) {
        history.event(new HistoryEvent.PhaseBegan(phase));
        progress.accept(message);
    }
}
