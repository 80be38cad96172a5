package dev.balsa.chaos.command;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.simulated.BatchSummary;
import dev.balsa.chaos.simulated.Mix;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.simulation.RunSummary;
import dev.balsa.simulation.SeedResult;
import dev.balsa.simulation.Simulation;
import dev.balsa.simulation.SimulationOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "simulate",
        description = {
            "Runs Raft on simulated disks, networks and clocks with seeded faults, and checks "
                    + "invariants in every state.",
            "With --cluster, simulates complete brokers and clients and checks the clients' history. Each seed "
                    + "draws its own workloads and faults. The result shows what each checker has checked.",
            "With --migrations, simulates an operator who moves applications between two clusters with balsa mirror, "
                    + "and compares both after each command that succeeds.",
            "Exits with 0 if there is no violation and every seed had sufficient coverage, otherwise 1."
        },
        footer = {
            "",
            "Examples:",
            "  balsa simulate --seeds 500",
            "  balsa simulate --replay 17 --nodes 5 --verbose",
            "  balsa simulate --cluster --seeds 500",
            "  balsa simulate --cluster --fast --seeds 5000",
            "  balsa simulate --cluster --load lossy-recovery,transactions --seeds 100",
            "  balsa simulate --cluster --load compaction,high-rate --only",
            "  balsa simulate --cluster --from 501 --seeds 100 --verbose",
            "  balsa simulate --cluster --replay 17 --history 17.jsonl",
            "  balsa simulate --migrations --seeds 500"
        })
final class SimulateCommand implements Callable<Integer> {
    private static final Set<Integer> CLUSTER_SIZES = Set.of(3, 5, 7);
    private static final String NO_FAULTS = "none";

    @Mixin
    private Terminal terminal = new Terminal();

    @Option(
            names = "--seeds",
            paramLabel = "N",
            defaultValue = "100",
            description =
                    "Number of seeds (default: ${DEFAULT-VALUE}). A run of " + RunSummary.SEEDS_FOR_ALL_RARE_STATES
                            + " or more fails unless it reaches every rare state. With --cluster, a random mix of "
                            + BatchSummary.SEEDS_FOR_ALL_CHECKERS
                            + " or more fails if a checker had nothing to check, and one of "
                            + BatchSummary.SEEDS_FOR_ALL_BRANCHES + " or more unless it reaches the rare branches.")
    private int seeds;

    @Option(
            names = "--from",
            paramLabel = "S",
            defaultValue = "1",
            description = "The first seed (default: ${DEFAULT-VALUE}).")
    private long from;

    @Option(names = "--replay", paramLabel = "SEED", description = "Run this seed only.")
    private @Nullable Long replayed;

    @Option(
            names = "--nodes",
            paramLabel = "3|5|7",
            defaultValue = "0",
            description = "Voters per cluster, or brokers with --cluster (default: derived from the seed). Changes "
                    + "a seed's execution.")
    private int nodes;

    @Option(
            names = "--faults",
            paramLabel = "ID,ID|none",
            description = "With --replay: keep only these faults of the seed's plan.")
    private @Nullable String faults;

    @Option(names = "--verbose", description = "Print every event with --replay, otherwise one line per seed.")
    private boolean verbose;

    @Option(
            names = "--threads",
            paramLabel = "N",
            defaultValue = "0",
            description = "Seeds to run in parallel (default: one per core). Does not affect results.")
    private int threads;

    @Option(
            names = "--cluster",
            description = "Simulate brokers, logs, coordinators and clients instead of Raft alone.")
    private boolean wholeClusters;

    @Option(
            names = "--migrations",
            description = "Simulate random mirror commands between two clusters. A run of "
                    + MigrationSimulator.SEEDS_FOR_ALL_COUNTERS
                    + " or more seeds fails unless it reaches every check and situation.")
    private boolean migrations;

    @Option(
            names = "--fast",
            description = "With --cluster: draw only membership changes, halts, crashes and network faults, under a "
                    + "light load. Runs about ten times as many seeds.")
    private boolean fast;

    @Option(
            names = "--load",
            split = ",",
            paramLabel = "FEATURE",
            completionCandidates = FeatureNames.class,
            description = "With --cluster: the workloads and faults that every seed has: ${COMPLETION-CANDIDATES}.")
    private List<String> load = new ArrayList<>();

    @Option(names = "--only", description = "With --load: seeds draw no other features.")
    private boolean only;

    @Option(
            names = "--history",
            paramLabel = "FILE",
            description = "With --cluster and --replay: write the history to this file, for balsa chaos report.")
    private @Nullable Path history;

    @Override
    public Integer call() throws InterruptedException {
        SimulationOptions options = options();
        if (migrations) {
            ClusterSimulator.silenceBrokers();
            var simulator = new MigrationSimulator(verbose, terminal);
            return replayed == null ? simulator.runSeeds(from, seeds, parallelism()) : simulator.replay(replayed);
        }
        if (wholeClusters) {
            return simulateClusters();
        }
        return replayed == null ? runMany(options) : replay(replayed, options);
    }

    private SimulationOptions options() {
        require(seeds >= 1, "--seeds must be at least 1");
        require(threads >= 0, "--threads must not be negative");
        require(nodes == 0 || CLUSTER_SIZES.contains(nodes), "--nodes must be 3, 5 or 7");
        require(
                !migrations || (!wholeClusters && nodes == 0 && faults == null),
                "--migrations excludes --cluster, --nodes and --faults");
        require(faults == null || replayed != null, "--faults needs --replay");
        require(wholeClusters || load.isEmpty(), "--load needs --cluster");
        require(wholeClusters || !fast, "--fast needs --cluster");
        require(!only || !load.isEmpty(), "--only needs --load");
        require(history == null || (wholeClusters && replayed != null), "--history needs --cluster and --replay");
        SimulationOptions options = SimulationOptions.DEFAULT.withVoters(nodes);
        return faults == null ? options : options.withOnlyFaults(ids(faults));
    }

    private static SortedSet<Integer> ids(String list) {
        SortedSet<Integer> ids = new TreeSet<>();
        if (list.equals(NO_FAULTS)) {
            return ids;
        }
        for (String id : list.split(",", -1)) {
            try {
                ids.add(Integer.valueOf(id.strip()));
            } catch (NumberFormatException e) {
                throw usage("--faults expects numeric fault ids, not " + id);
            }
        }
        return ids;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw usage(message);
        }
    }

    private static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message, "balsa simulate --help");
    }

    private int runMany(SimulationOptions options) throws InterruptedException {

        Progress progress = new Progress(terminal, seeds, verbose, System::nanoTime);
        RunSummary summary = Simulation.runSeeds(from, seeds, parallelism(), options, progress::onSeedDone);
        SimulationReport report = new SimulationReport(terminal);
        report.summary(summary, progress.elapsedSeconds(), cpuSeconds());
        List<SeedResult> failures = summary.failures();
        if (!failures.isEmpty()) {
            report.explain(failures.getFirst(), options);
        }
        return summary.passed() ? ExitCode.OK : ExitCode.FAILED;
    }

    private int simulateClusters() throws InterruptedException {
        ClusterSimulator.silenceBrokers();
        ClusterSimulator simulator = new ClusterSimulator(clusterOptions(), verbose, terminal);
        return replayed == null
                ? simulator.runSeeds(from, seeds, parallelism(), BatchSummary.SEEDS_FOR_ALL_CHECKERS)
                : simulator.replay(replayed, faults == null ? null : ids(faults), history);
    }

    private SimulatedOptions clusterOptions() {
        Set<Feature> features = load.stream()
                .map(name -> Feature.ofText(name)
                        .orElseThrow(() -> usage("--load has no feature " + name + "; choose from "
                                + String.join(", ", new FeatureNames()))))
                .collect(Collectors.toSet());
        Mix mix = fast ? Mix.FAST : Mix.FULL;
        for (Feature feature : features) {
            require(mix.offers(feature), "--load " + feature.text() + " is not available with --fast");
            require(
                    feature.appliesTo(features),
                    "--load " + feature.text() + " also needs "
                            + (feature == Feature.CLUSTER_RESTORE ? "backups" : "tiering or backups"));
        }
        return new SimulatedOptions(mix, nodes, features, !only, null, null);
    }

    static final class FeatureNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Arrays.stream(Feature.values()).map(Feature::text).iterator();
        }
    }

    private int parallelism() {
        return threads == 0 ? Runtime.getRuntime().availableProcessors() : threads;
    }

    private static double cpuSeconds() {
        return ProcessHandle.current()
                        .info()
                        .totalCpuDuration()
                        .orElse(Duration.ZERO)
                        .toMillis()
                / 1e3;
    }

    private int replay(long seed, SimulationOptions options) {
        SeedResult result = Simulation.run(seed, verbose ? options.withLines(terminal::line) : options);
        terminal.result(
                Json.of("seed", seed, "passed", result.passed(), "summary", result.toString()), result.toString());
        if (result.passed()) {
            return ExitCode.OK;
        }
        new SimulationReport(terminal).explain(result, options);
        return ExitCode.FAILED;
    }
}
