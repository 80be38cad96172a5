package dev.balsa.bench.overload;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.Elections;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.CpuLimit;
import dev.balsa.bench.runner.CpuQuota;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Offers each subject multiples of its own capacity. */
@Command(
        name = "overload",
        description = {
            "Goodput, latency and stability from half to three times the brokers' capacity. Supports kafka.",
            "Producers flood one topic with records of 100 B, beside a quiet topic, a consumer group and health"
                    + " checks. A trial is a new cluster, and takes about ten minutes."
        })
public final class Overload extends ClusterScenario {
    private static final String TOPIC = "flood";

    @Option(names = "--partitions", paramLabel = "N")
    private int partitions = 100;

    @Option(
            names = "--batch-size",
            paramLabel = "BYTES",
            description = "Small batches cost the brokers more than the producers.")
    private int batchBytes = 1_024;

    @Option(
            names = "--client",
            paramLabel = "CLIENT",
            description = "The producers for Balsa: ${COMPLETION-CANDIDATES}.")
    private Client client = Client.KAFKA;

    @Option(
            names = "--loads",
            split = ",",
            paramLabel = "FACTOR",
            description = "Multiples of the capacity. The lowest defines normal latency, and the highest is held.")
    private List<Double> loads = List.of(0.5, 0.75, 1.0, 1.5, 2.0, 3.0);

    @Option(names = "--warm-up", paramLabel = "SECONDS")
    private double warmUpSeconds = 120;

    @Option(
            names = "--seconds",
            paramLabel = "SECONDS",
            description = "The measurement of each load, which first runs for a third as long.")
    private double seconds = 15;

    @Option(names = "--hold", paramLabel = "SECONDS", description = "Further time at the highest load.")
    private double holdSeconds = 300;

    @Option(names = "--hold-only-balsa", description = "Skip the hold for all subjects but this checkout.")
    private boolean holdsOnlyBalsa;

    @Option(names = "--broker-cores", paramLabel = "N", description = CpuLimit.OPTION)
    private int brokerCores = 1;

    @Option(
            names = "--broker-cpu",
            paramLabel = "PERCENT",
            description = "After the warm-up, all brokers share this part of a core. Needs root. 0 sets no quota.")
    private int brokerCpuPercent = 0;

    @Option(names = "--chart", paramLabel = "FILE", description = "Plot goodput and p99 against offered load, as SVG.")
    private @Nullable Path chart;

    public Overload() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(ascendingLoads().getFirst() > 0, "--loads must be positive");
        require(brokerCpuPercent == 0 || brokerCpuPercent >= 5, "--broker-cpu must be 0 or at least 5");
        Client chosen = trial.subject().equals(KAFKA) ? Client.KAFKA : client;
        int producers = LoadSteps.producers(Math.max(1, ascendingLoads().getLast()));
        try (CpuLimit limit = new CpuLimit(brokerCores);
                LogCluster cluster = cluster(trial);
                CpuQuota quota = new CpuQuota()) {
            cluster.start();
            cluster.createTopic(TOPIC, partitions, Map.of());
            Map<String, String> options = new HashMap<>(cluster.clientOptions(chosen));
            options.putAll(Map.of("batch.size", Integer.toString(batchBytes), "linger.ms", "5"));
            // A send never blocks, even if every pending record is a batch.
            options.put(
                    "buffer.memory",
                    Long.toString(Math.max(32L << 20, 2L * Flood.PENDING_PER_PARTITION * partitions * batchBytes)));
            try (Bystanders bystanders = new Bystanders(cluster, chosen);
                    Flood flood = new Flood(
                            Stream.generate(() -> chosen.producer(options))
                                    .limit(producers)
                                    .toList(),
                            TOPIC,
                            partitions)) {
                bystanders.awaitGroup();
                Elections cold = cluster.elections(_ -> true);
                trial.progress("warming up the processes " + cluster.pids());
                warmUp(trial, flood, producers);
                Elections warm = cluster.elections(_ -> true);
                warm.since(cold).addTo(trial, "Warm-up");
                limit.apply(cluster.pids());
                if (brokerCpuPercent > 0) {
                    quota.apply(cluster.pids(), brokerCpuPercent);
                }
                flood.takeLagNanos();
                new LoadSteps(trial, cluster.pids(), flood, bystanders, limit.clientCores())
                        .run(
                                ascendingLoads(),
                                seconds,
                                holdsOnlyBalsa && !trial.subject().equals(BALSA) ? 0 : holdSeconds);
                cluster.elections(_ -> true).since(warm).addTo(trial, "After the warm-up");
                trial.add("Longest lag of the load behind its schedule, s", flood.takeLagNanos() / 1e9);
                trial.add("Members lost by the group", (double) bystanders.lostMembers());
                trial.add("Failed writes of the flood", (double) flood.failures());
                trial.add("Failed calls of the other clients", (double) bystanders.failures());
            }
        }
    }

    /** Begins with a moderate load, which leaves CPU time to the JIT compilers, and connects every producer. */
    private void warmUp(Trial trial, Flood flood, int producers) {
        flood.start();
        flood.offer(1, 5_000);
        trial.pause(warmUpSeconds * 0.6);
        flood.offer(producers, 100);
        trial.pause(warmUpSeconds * 0.1);
        flood.saturate(LoadSteps.PRODUCERS_AT_CAPACITY);
        trial.pause(warmUpSeconds * 0.3);
    }

    private List<Double> ascendingLoads() {
        return loads.stream().distinct().sorted().toList();
    }

    @Override
    protected void publish(Report report) throws IOException {
        if (chart != null) {
            Files.writeString(chart, new OverloadChart(report, ascendingLoads()).svg());
        }
    }
}
