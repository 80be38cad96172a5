package dev.balsa.chaos.command;

import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.workload.LoadKind;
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
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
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
                    + "draws its own workloads and faults, unless --load, --operator-faults or --membership is given.",
            "Exits with 0 if there is no violation and every seed had sufficient coverage, otherwise 1."
        },
        footer = {
            "",
            "Examples:",
            "  balsa simulate --seeds 500",
            "  balsa simulate --replay 17 --nodes 5 --verbose",
            "  balsa simulate --cluster --seeds 500",
            "  balsa simulate --cluster --operator-faults --seeds 500",
            "  balsa simulate --cluster --load transactions --seeds 500",
            "  balsa simulate --cluster --load idle --seeds 500",
            "  balsa simulate --cluster --from 501 --seeds 100 --verbose",
            "  balsa simulate --cluster --replay 17 --history 17.jsonl"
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
            description = "Number of seeds (default: ${DEFAULT-VALUE}). Without --cluster, a run of "
                    + RunSummary.SEEDS_FOR_ALL_RARE_STATES
                    + " or more fails unless it reaches every rare state.")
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
            names = "--operator-faults",
            description =
                    "With --cluster: also wipe disks, restore old copies, misconfigure addresses and crash during bootstrap.")
    private boolean operatorFaults;

    @Option(
            names = "--membership",
            description =
                    "With --cluster: also drain, decommission and add brokers, replace controllers and rebalance.")
    private boolean membership;

    @Option(
            names = "--load",
            paramLabel = "raw|transactions|compaction|idle|tiering|backups|queues",
            description =
                    "With --cluster: run one workload at a high rate: produce, fetch and groups; transactions; compacted topics; or idle partitions. With tiering, backups or queues, every seed of the random mix has that feature.")
    private @Nullable String load;

    @Option(
            names = "--history",
            paramLabel = "FILE",
            description = "With --cluster and --replay: write the history to this file, for balsa chaos report.")
    private @Nullable Path history;

    @Override
    public Integer call() throws InterruptedException {
        SimulationOptions options = options();
        if (wholeClusters) {
            return simulateClusters();
        }
        return replayed == null ? runMany(options) : replay(replayed, options);
    }

    private SimulationOptions options() {
        require(seeds >= 1, "--seeds must be at least 1");
        require(threads >= 0, "--threads must not be negative");
        require(nodes == 0 || CLUSTER_SIZES.contains(nodes), "--nodes must be 3, 5 or 7");
        require(faults == null || replayed != null, "--faults needs --replay");
        require(wholeClusters || !operatorFaults, "--operator-faults needs --cluster");
        require(wholeClusters || load == null, "--load needs --cluster");
        require(
                load == null
                        || load.equals(LoadKind.RAW.text())
                        || load.equals(LoadKind.TRANSACTIONS.text())
                        || load.equals(LoadKind.COMPACTION.text())
                        || load.equals(LoadKind.IDLE.text())
                        || isRandomMix(),
                "--load must be raw, transactions, compaction, idle, tiering, backups or queues, or omitted for a random mix");
        require(!operatorFaults || !isRandomMix(), "--load " + load + " draws its own faults; omit --operator-faults");
        require(
                !membership || (wholeClusters && !operatorFaults && load == null),
                "--membership needs --cluster, without --operator-faults or --load");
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
        ClusterSimulator simulator = new ClusterSimulator(clusterOptions().withBrokers(nodes), verbose, terminal);
        return replayed == null
                ? simulator.runSeeds(from, seeds, parallelism())
                : simulator.replay(replayed, faults == null ? null : ids(faults), history);
    }

    private boolean isRandomMix() {
        return load != null
                && LoadKind.ofText(load)
                        .filter(kind -> kind.usesObjectStore() || kind == LoadKind.QUEUES)
                        .isPresent();
    }

    private SimulatedOptions clusterOptions() {
        if (load == null && !operatorFaults && !membership) {
            return SimulatedOptions.SWARM;
        }
        SimulatedOptions fixed = operatorFaults ? SimulatedOptions.OPERATOR_FAULTS : SimulatedOptions.DEFAULT;
        return (isRandomMix() ? SimulatedOptions.SWARM : fixed)
                .withMembership(membership)
                .withLoad(load == null ? LoadKind.RAW : LoadKind.ofText(load).orElseThrow());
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
