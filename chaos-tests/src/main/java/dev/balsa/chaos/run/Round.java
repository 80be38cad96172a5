package dev.balsa.chaos.run;

import dev.balsa.chaos.cluster.BrokerCores;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.ElectionWatch;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.nemesis.BootstrapCrashes;
import dev.balsa.chaos.nemesis.FaultEffects;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.RunNames;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.BulkLoad;
import dev.balsa.chaos.workload.Flooder;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.TieredTopics;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.TopicPartition;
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
 * One pass of the workloads and a plan over a lab cluster, from new topics to their final read. An ordinary run has one
 * round, and a {@link Soak} has many.
 */
final class Round {
    private static final int REPLICAS = 3;
    /**
     * The time that Kafka's producer may need to return to a recovered broker: a request timeout, a connection timeout,
     * and the backoffs for reconnecting, metadata and retries.
     */
    private static final int KAFKA_RECOVERY_MS = 10_000;

    private final RunOptions options;
    private final RunNames names;
    private final Interruption interruption;
    private final Consumer<String> progress;
    private final Map<Integer, Long> searchedLogBytes = new HashMap<>();

    Round(RunOptions options, RunNames names, Interruption interruption, Consumer<String> progress) {
        this.options = options;
        this.names = names;
        this.interruption = interruption;
        this.progress = progress;
    }

    /** Creates or overwrites the round's history. */
    HistoryWriter createHistory(Path file) throws IOException {
        Path parent = file.toAbsolutePath().getParent();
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
        return HistoryWriter.create(file, header, System::nanoTime);
    }

    private HistoryHeader.Limits limits() {
        HistoryHeader.Limits limits = HistoryHeader.Limits.DEFAULT;
        return options.loads().contains(LoadKind.KAFKA)
                ? new HistoryHeader.Limits(limits.gapMs(), limits.recoveryMs() + KAFKA_RECOVERY_MS)
                : limits;
    }

    /** Starts the brokers of a new cluster, under the plan's crashes during bootstrap. */
    void bootstrap(LabCluster cluster, HistoryWriter history, FaultEffects effects)
            throws IOException, InterruptedException {
        String brokers = cluster.hosts().size() + " brokers, whose numbers of event loops are "
                + cluster.hosts().stream()
                        .map(host -> BrokerCores.eventLoops(options.plan().seed(), host.id()))
                        .toList();
        progress.accept("starting " + brokers);
        history.event(new HistoryEvent.Note(brokers, null));
        BootstrapCrashes.start(cluster, options.plan(), history, effects);
    }

    /**
     * Waits for a healthy cluster and runs all phases. Returns whether they all succeeded.
     *
     * @param shouldStop polled during the fault phase; ends the round without healing or a final read
     */
    boolean run(
            LabCluster cluster,
            HistoryWriter history,
            StepGuard guard,
            FaultEffects effects,
            BooleanSupplier shouldStop)
            throws IOException, InterruptedException {
        cluster.awaitHealth(LabCluster.START_TIMEOUT);
        try (ElectionWatch elections = new ElectionWatch(history, cluster.hosts(), createTopics(cluster));
                Load load = new Load(
                        options.loads(),
                        new Bootstrap(cluster.bootstrap(), cluster.workloadSecurity()),
                        cluster.kafkaBootstrap(),
                        WorkloadContext.of(history, names.topic(), options.partitions(), names.group()),
                        options.idlePartitions(names),
                        options.sendsPerSecond())) {
            Plan plan = options.plan();
            // A drifting clock jumps back when it is healed.
            if (!Collections.disjoint(
                    PlanGenerator.kindsOf(plan), Set.of(FaultKind.CLOCK_JUMP, FaultKind.CLOCK_DRIFT))) {
                load.expectClockJumps();
            }
            load.suspendMembershipWhile(cluster::isHealthAwaited);
            Phases phases = new Phases(history, load, progress);
            phases.quiet(options.quietMs());
            Nemesis nemesis =
                    new Nemesis(cluster, history, plan.seed(), names, load, effects, interruption::isRequested);
            // Recovery time excludes JVM startup, which depends on how much CPU the workload leaves.
            return phases.faults(nemesis, plan, shouldStop, cluster::awaitStarted)
                    && phases.finish(
                            guard, () -> cluster.awaitHealth(healTimeout()), () -> lastPoll(cluster, elections));
        }
    }

    private void lastPoll(LabCluster cluster, ElectionWatch elections) {
        elections.poll();
        cluster.hosts().forEach(host -> searchedLogBytes.put(host.id(), elections.searchedBytes(host.id())));
    }

    /** Returns the length of the part of a broker's log whose elections and halts are in the round's history. */
    long searchedLogBytes(int broker) {
        return searchedLogBytes.getOrDefault(broker, 0L);
    }

    /** The last fault may leave all of the bulk topic to be copied. */
    private Duration healTimeout() {
        return options.loads().contains(LoadKind.BULK) ? LabCluster.START_TIMEOUT : Phases.HEAL_TIMEOUT;
    }

    /** Creates the topics and returns the partition names by Raft group id. */
    private Map<Long, String> createTopics(LabCluster cluster) {
        Map<Long, String> groups = new HashMap<>();
        groups.put(0L, "@metadata");
        Map<String, String> configs =
                options.loads().contains(LoadKind.TIERING) ? TieredTopics.configs(2_000, 1) : Map.of();
        groups.putAll(createTopic(cluster, names.topic(), options.partitions(), configs));
        List<TopicPartition> idle = options.idlePartitions(names);
        if (!idle.isEmpty()) {
            groups.putAll(createTopic(cluster, idle.getFirst().topic(), idle.size(), configs));
        }
        if (options.loads().contains(LoadKind.BULK)) {
            groups.putAll(createTopic(cluster, names.topic() + BulkLoad.SUFFIX, BulkLoad.PARTITIONS, Map.of()));
        }
        if (PlanGenerator.kindsOf(options.plan()).contains(FaultKind.FLOOD)) {
            // The floods of a long run would otherwise fill the disks.
            Map<String, String> expiring = Map.of("segment.ms", "30000", "retention.ms", "30000");
            groups.putAll(createTopic(cluster, names.topic() + Flooder.TOPIC_SUFFIX, Load.FLOOD_PARTITIONS, expiring));
        }
        return groups;
    }

    private Map<Long, String> createTopic(
            LabCluster cluster, String topic, int partitions, Map<String, String> configs) {
        int brokers = options.lab().brokers();
        Map<Long, String> groups = new HashMap<>();
        try (BalsaAdmin admin = cluster.admin(LabCluster.START_TIMEOUT.toMillis())) {
            admin.createTopic(new NewTopic(topic, partitions, Math.min(REPLICAS, brokers), configs));
            for (int broker = 1; broker <= brokers; broker++) {
                for (ReplicaDescription replica : admin.listReplicas(cluster.endpoint(broker), topic)) {
                    groups.put(replica.groupId(), replica.partition().toString());
                }
            }
        }
        return groups;
    }
}
