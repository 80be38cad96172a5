package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.ThreadTimes;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Keeps a cluster of each subject running, and loads them in turn for about a second each. */
@Command(
        name = "paired",
        description = {
            "CPU time, throughput and latency of builds side by side, with a control, to about 5 percent.",
            "A workload takes 5 to 25 minutes per client. Each cluster needs 3 GiB of memory and 8 GiB of disk.",
            "It exits with 1 if a cluster did not become warm, or a result other than a p99 is less certain."
        })
public final class Paired extends Scenario {
    /** With fewer, the bootstrap underestimates the interval. */
    private static final int MIN_CYCLES = 20;
    /** A broker's first 3 GB, during which the JIT compiler has not finished the fetch path. */
    private static final int COLD_FETCH_CYCLES = 3;
    /** Longer than the segment writer's longest pause, and than partitions take to become quiescent. */
    private static final double SETTLE_SECONDS = 6;

    private static final double IDLE_SECONDS = 6;
    /** Brokers count as warm when their JIT compilers took at most this share of their CPU time in so many cycles. */
    private static final double MAX_COMPILER_SHARE = 0.08;

    private static final int WARM_UP_CYCLES = 10;
    private static final double RESOLUTION_PERCENT = 5;

    @Parameters(
            paramLabel = "SUBJECT",
            description = "balsa (this checkout), the directory of an unpacked distribution, or kafka. Ratios refer to"
                    + " the first. Subjects such as balsa:0 and balsa:1 share a cluster with temporary switches.")
    private List<String> subjects = List.of(ClusterScenario.BALSA);

    @Option(names = "--workloads", split = ",", paramLabel = "NAME", description = "Of ${COMPLETION-CANDIDATES}.")
    private List<PairedWorkload> workloads = List.of(PairedWorkload.values());

    @Option(names = "--clients", split = ",", paramLabel = "NAME", description = "Of ${COMPLETION-CANDIDATES}.")
    private List<Client> clients = List.of(Client.values());

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "The limit per cluster, workload and client.")
    private double warmUpSeconds = 300;

    @Option(names = "--margin", paramLabel = "PERCENT", description = "Stop when the CPU ratios are this certain.")
    private double marginPercent = 2.5;

    @Option(names = "--max-cycles", paramLabel = "N", description = "Stop at the latest after so many.")
    private int maxCycles = 120;

    @Option(names = "--counter", paramLabel = "METRIC", description = "Report how much a slice adds to this metric.")
    private List<String> counters = List.of();

    @Option(names = "--config", paramLabel = "KEY=VALUE", description = "An option of Balsa's brokers.")
    private List<String> configs = List.of();

    @Option(names = "--tls", description = "Use mutual TLS on every connection, and authorization.")
    private boolean usesTls;

    public Paired() {
        super(1);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        List<Arms.Subject> parsed =
                new ArrayList<>(subjects.stream().map(Arms.Subject::parse).toList());
        require(maxCycles >= MIN_CYCLES, "--max-cycles must be at least " + MIN_CYCLES);
        require(subjects.stream().distinct().count() == subjects.size(), "Name a subject once; a control is added");
        require(!parsed.getFirst().isKafka(), "The first subject must be Balsa; name kafka later");
        for (Arms.Subject subject : parsed) {
            Path launcher = BalsaCluster.distribution(subject.build()).resolve("bin/balsa");
            require(
                    subject.isKafka() || Files.isExecutable(launcher),
                    launcher + " does not exist; name an unpacked distribution");
        }
        parsed.add(1, parsed.getFirst().asControl());
        List<String> options = new ArrayList<>(configs);
        options.add(BalsaCluster.PREALLOCATED_JOURNAL);
        runner.alternate("", List.of("clusters"), trial -> {
            try (Arms arms = new Arms(trial.directory(), options, usesTls)) {
                for (Arms.Subject subject : parsed) {
                    arms.add(subject);
                }
                for (PairedWorkload workload : workloads) {
                    for (Client client : clients) {
                        measure(runner.report(), trial, workload, client, arms.all());
                    }
                }
            }
        });
    }

    private void measure(Report report, Trial trial, PairedWorkload workload, Client client, List<Arm> all)
            throws Exception {
        List<Arm> arms = all.stream()
                .filter(arm -> client == Client.KAFKA || arm.cluster().client() == client)
                .toList();
        String table = workload.label + (client == Client.KAFKA ? ", Kafka's client" : ", gRPC");
        String topic = (workload + "-" + client).toLowerCase(Locale.ROOT);
        Map<LogCluster, SlicedLoad> loads = new LinkedHashMap<>();
        try {
            for (Arm arm : arms) {
                if (!loads.containsKey(arm.cluster())) {
                    loads.put(arm.cluster(), workload.open(trial, arm.cluster(), client, topic));
                }
            }
            if (workload == PairedWorkload.FETCH) {
                PairedResults cold = new PairedResults(workload, arms, new Cycles(arms, loads), idle(trial, arms));
                run(trial, cold, COLD_FETCH_CYCLES);
                cold.report(trial, table + ", cold JVMs");
            }
            trial.progress("warming up: " + table);
            double share = warmUp(trial, arms, loads);
            PairedResults results = new PairedResults(workload, arms, new Cycles(arms, loads), idle(trial, arms));
            run(trial, results, Math.max(2, trial.scaled(maxCycles)));
            results.report(trial, table);
            // A scaled-down run only shows that the scenario works.
            if (trial.scaled(maxCycles) >= maxCycles) {
                doubts(share, results).forEach(doubt -> report.addFailure(table + ": " + doubt));
            }
            for (Arm arm : arms) {
                count(trial.of(table, arm.name()), arm, Objects.requireNonNull(loads.get(arm.cluster())));
            }
        } finally {
            loads.values().forEach(SlicedLoad::close);
        }
        for (LogCluster cluster : loads.keySet()) {
            cluster.deleteTopic(topic);
        }
    }

    /** Returns the reasons why the results do not resolve what this benchmark promises. */
    private static List<String> doubts(double compilerShare, PairedResults results) {
        List<String> doubts = new ArrayList<>();
        if (compilerShare > MAX_COMPILER_SHARE) {
            doubts.add("the JIT compilers had not finished; raise --warm-up");
        }
        for (String doubt : results.doubts(RESOLUTION_PERCENT)) {
            doubts.add(doubt + "; use more cycles, a quieter machine, or switches within one cluster");
        }
        return doubts;
    }

    /** Returns the largest share of a cluster's CPU time that its JIT compilers took at the end. */
    private double warmUp(Trial trial, List<Arm> arms, Map<LogCluster, SlicedLoad> loads) throws Exception {
        long endNanos =
                System.nanoTime() + trial.seconds(warmUpSeconds * loads.size()).toNanos();
        double share;
        do {
            Cycles cycles = new Cycles(arms, loads);
            for (int i = 0; i < trial.scaled(WARM_UP_CYCLES); i++) {
                cycles.runCycle();
            }
            cycles.finish();
            share = arms.stream().mapToDouble(cycles::compilerShare).max().orElseThrow();
            trial.progress("the JIT compilers took up to " + Report.format(100 * share) + " % of a cluster's time");
        } while (share > MAX_COMPILER_SHARE && System.nanoTime() - endNanos < 0);
        return share;
    }

    private void run(Trial trial, PairedResults results, int cycles) throws Exception {
        for (int cycle = 1; cycle <= cycles; cycle++) {
            results.cycles().runCycle();
            if (cycle >= MIN_CYCLES && cycle % 10 == 0) {
                double margin = results.marginPercent();
                trial.progress("the margin is " + Report.format(margin) + " % after " + cycle + " cycles");
                if (margin <= marginPercent) {
                    break;
                }
            }
        }
        trial.pause(SETTLE_SECONDS);
        results.cycles().finish();
    }

    private static Map<Arm, ThreadTimes> idle(Trial trial, List<Arm> arms) throws IOException {
        Machine.flushPageCache();
        trial.pause(SETTLE_SECONDS);
        Map<LogCluster, ThreadTimes.Start> starts = new HashMap<>();
        for (Arm arm : arms) {
            starts.put(arm.cluster(), ThreadTimes.start(arm.cluster().pids()));
        }
        trial.pause(IDLE_SECONDS);
        Map<LogCluster, ThreadTimes> byCluster = new HashMap<>();
        starts.forEach((cluster, start) -> byCluster.put(cluster, start.untilNow()));
        Map<Arm, ThreadTimes> byArm = new HashMap<>();
        arms.forEach(arm -> byArm.put(arm, byCluster.get(arm.cluster())));
        return byArm;
    }

    /** Uses a slice of its own, since a scrape costs CPU time. */
    private void count(Trial column, Arm arm, SlicedLoad load) throws Exception {
        if (!counters.isEmpty() && arm.cluster() instanceof BalsaCluster cluster) {
            arm.activate();
            List<Double> before = counters.stream().map(cluster::sumOf).toList();
            long records = load.runSlice().records();
            for (int i = 0; i < counters.size(); i++) {
                String counter = counters.get(i);
                column.add("`" + counter + "` per record", (cluster.sumOf(counter) - before.get(i)) / records);
            }
        }
    }
}
