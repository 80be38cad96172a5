package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.bench.cluster.NatsCluster;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Keeps all clusters up and warm, and loads one at a time. */
@Command(
        name = "compare",
        description = {
            "Throughput, latency and CPU time of Balsa, Kafka and, if nats-server is on the PATH, NATS JetStream.",
            "One round takes over half an hour. Needs 8 GiB of memory and 10 GiB of disk."
        })
public final class Comparison extends Scenario {
    /**
     * Workloads with slow JIT warm-up on the broker: reads keep few threads busy, 1,000 partitions starve the compiler
     * of CPU, and transactions call each method too rarely to reach its thresholds sooner.
     */
    private static final Set<Load> SLOW_TO_WARM = EnumSet.of(Load.READ, Load.THOUSAND, Load.TRANSACTIONS_16);

    /** Their hot paths are their own. At a steady rate, for example, every record is a request and an fsync. */
    private static final Set<Load> NEED_OWN_WARM_UP = EnumSet.of(Load.THOUSAND, Load.STEADY, Load.READ);

    /** With 1,000 partitions, checkpoints start every few seconds and last as long, so the run must span several. */
    private static final Set<Load> SPAN_CHECKPOINTS = EnumSet.of(Load.TEN, Load.THOUSAND);

    private static final int LONGER = 3;
    private static final double SETTLE_SECONDS = 2;

    /** Durations in seconds, and the default workloads. */
    enum Profile {
        BRIEF(15, 8, 10),
        QUICK(45, 20, 10),
        FULL(60, 20, 20);

        private final double brokerWarmUp;
        private final double clientWarmUp;
        private final double measured;

        Profile(double brokerWarmUp, double clientWarmUp, double measured) {
            this.brokerWarmUp = brokerWarmUp;
            this.clientWarmUp = clientWarmUp;
            this.measured = measured;
        }

        List<Load> loads() {
            return switch (this) {
                // Filling the topic to read also warms up the brokers for producing.
                case BRIEF -> List.of(Load.READ, Load.KIB);
                case QUICK ->
                    FULL.loads().stream()
                            .filter(load -> !SPAN_CHECKPOINTS.contains(load))
                            .toList();
                case FULL ->
                    Stream.of(Load.values()).filter(load -> !load.isSparse()).toList();
            };
        }
    }

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            description = "brief: six minutes of 1 KiB records against tuned Kafka; quick; full: longer, and"
                    + " also 10 and 1,000 partitions.")
    private Profile profile = Profile.QUICK;

    @Option(names = "--only", split = ",", paramLabel = "WORKLOAD", description = "Any of ${COMPLETION-CANDIDATES}.")
    private @Nullable List<Load> only;

    @Option(names = "--tls", description = "Give Balsa and Kafka mutual TLS on every connection, and authorization.")
    private boolean usesTls;

    @Option(
            names = "--kafka-client",
            description = "Use Kafka's client for Balsa too. The brief profile then produces to Kafka with fsync.")
    private boolean usesKafkaClient;

    @Option(
            names = "--docs",
            paramLabel = "DIRECTORY",
            description = "Rewrite the tables and charts of this documentation directory.")
    private @Nullable Path docs;

    private final Map<Contender, Cluster> clusters = new EnumMap<>(Contender.class);

    public Comparison() {
        super(1);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        require(
                docs == null || !(usesTls || usesKafkaClient || profile == Profile.BRIEF),
                "--docs publishes only plaintext gRPC results of the quick or full profile; omit it");
        List<Load> loads = only == null ? profile.loads() : only;
        runner.once("Machine", Runtime.getRuntime().availableProcessors() + " cores", trial -> {
            Path directory = trial.directory();
            Probes.take(trial);
            try (BalsaCluster balsa = new BalsaCluster(
                            directory.resolve("balsa"),
                            ClusterScenario.BALSA,
                            Cluster.BROKERS,
                            List.of(BalsaCluster.PREALLOCATED_JOURNAL));
                    KafkaCluster kafka = new KafkaCluster(directory.resolve("kafka"), Cluster.BROKERS, List.of());
                    NatsCluster nats = new NatsCluster(directory.resolve("nats"))) {
                if (usesTls) {
                    kafka.startSecure(balsa.startSecure());
                } else {
                    balsa.start();
                    kafka.start();
                }
                clusters.putAll(Map.of(Contender.BALSA, balsa, Contender.KAFKA, kafka));
                boolean wantsNats = !usesTls && profile != Profile.BRIEF && loads.contains(Load.STEADY);
                if (wantsNats && NatsCluster.isInstalled()) {
                    nats.start();
                    clusters.put(Contender.NATS, nats);
                } else if (wantsNats) {
                    trial.progress("skipping NATS: nats-server is not on the PATH; Debian installs it in /usr/sbin");
                }
                warmUp(runner, loads);
                for (Load load : loads) {
                    runner.alternate(load.label, contenders(load), each -> measure(each, load));
                }
                Probes.take(trial);
            }
            if (runner.report().hasFailures()) {
                throw new IOException("a trial has failed, so the brokers' logs are kept");
            }
        });
        if (docs != null && !runner.report().hasFailures()) {
            ResultsPage.rewrite(docs, profile.name().toLowerCase(Locale.ROOT), runner.report());
        }
    }

    private List<String> contenders(Load load) {
        Contender kafka = usesKafkaClient && load.contenders().contains(Contender.KAFKA_FSYNC)
                ? Contender.KAFKA_FSYNC
                : Contender.KAFKA;
        return load.contenders().stream()
                .filter(contender -> clusters.containsKey(contender.system()))
                .filter(contender -> profile != Profile.BRIEF || contender == Contender.BALSA || contender == kafka)
                .map(contender -> contender.label)
                .toList();
    }

    /** Warms up the brokers' JIT compilers, so that results reflect the steady state. */
    private void warmUp(Runner runner, List<Load> loads) throws IOException {
        List<Load> warmUps = new ArrayList<>();
        if (!loads.stream().allMatch(Load::isTransactional)) {
            warmUps.addAll(List.of(Load.KIB, Load.SMALL));
        }
        if (loads.stream().anyMatch(Load::isTransactional)) {
            warmUps.add(Load.TRANSACTIONS_16);
        }
        NEED_OWN_WARM_UP.stream().filter(loads::contains).forEach(warmUps::add);
        for (Contender system : clusters.keySet()) {
            for (Load load : profile == Profile.BRIEF ? List.of(Load.KIB) : warmUps) {
                if (load.contenders().contains(system)) {
                    double seconds = profile.brokerWarmUp * (SLOW_TO_WARM.contains(load) ? LONGER : 1);
                    runner.once("warm-up: " + load.label, system.label, trial -> runClient(trial, load, seconds, 1));
                }
            }
        }
    }

    private void measure(Trial trial, Load load) throws Exception {
        Machine.flushPageCache();
        // At full load on two cores, the JIT compiler still takes a third of the client's CPU time after 20 seconds.
        double warmUpSeconds = profile.clientWarmUp * (load.isPaced() ? 1 : LONGER);
        double seconds = profile.measured * (SPAN_CHECKPOINTS.contains(load) ? LONGER : 1);
        runClient(trial, load, warmUpSeconds, seconds).forEach(sample -> trial.add(sample.metric(), sample.value()));
    }

    private List<Report.Sample> runClient(Trial trial, Load load, double warmUpSeconds, double seconds)
            throws Exception {
        Contender contender = Contender.labelled(trial.subject());
        Cluster cluster = Objects.requireNonNull(clusters.get(contender.system()));
        Client client = contender == Contender.BALSA && !usesKafkaClient ? Client.BALSA : Client.KAFKA;
        String topic = trial.directory().getFileName().toString();
        List<String> arguments = ClientRun.arguments(cluster, client, load, topic, warmUpSeconds, seconds);
        arguments.add("--contender=" + contender);
        cluster.createTopic(topic, load.partitions, contender.topicOptions());
        try {
            return trial.fork(ClientRun.JVM_OPTIONS, arguments);
        } finally {
            cluster.deleteTopic(topic);
            trial.pause(SETTLE_SECONDS);
        }
    }
}
