package dev.balsa.bench;

import dev.balsa.bench.compare.ClientRun;
import dev.balsa.bench.compare.Comparison;
import dev.balsa.bench.compare.Consume;
import dev.balsa.bench.compare.Fairness;
import dev.balsa.bench.compare.WideConsumer;
import dev.balsa.bench.consumergroups.ConsumerGroups;
import dev.balsa.bench.growth.Ageing;
import dev.balsa.bench.growth.IdleState;
import dev.balsa.bench.network.ClientNetworks;
import dev.balsa.bench.overload.Overload;
import dev.balsa.bench.paired.Paired;
import dev.balsa.bench.queue.OrderedWorkers;
import dev.balsa.bench.queue.ShareConsumers;
import dev.balsa.bench.scenario.Builds;
import dev.balsa.bench.scenario.Compaction;
import dev.balsa.bench.scenario.Density;
import dev.balsa.bench.scenario.LeaderKills;
import dev.balsa.bench.scenario.LoadedFailover;
import dev.balsa.bench.scenario.MetricsCost;
import dev.balsa.bench.scenario.Mirroring;
import dev.balsa.bench.scenario.Move;
import dev.balsa.bench.scenario.Operations;
import dev.balsa.bench.scenario.Restart;
import dev.balsa.bench.scenario.Scaling;
import dev.balsa.bench.scenario.Search;
import dev.balsa.bench.scenario.SmallWrites;
import dev.balsa.bench.scenario.Survival;
import dev.balsa.bench.scenario.Syncs;
import dev.balsa.bench.scenario.TestClusterCost;
import dev.balsa.bench.scenario.Tiering;
import dev.balsa.bench.store.Store;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The entry point of {@code bench/run}. */
@Command(
        name = "bench/run",
        synopsisSubcommandLabel = "SCENARIO",
        description = "Runs a benchmark on this machine, which should be an otherwise idle Linux host.",
        footer = {
            "",
            "bench/run SCENARIO --help describes a scenario. Two options go before its name:",
            "  --no-build         Use the last build.",
            "  --slow-sync-us N   Add N microseconds to every fsync. Needs gcc."
        },
        subcommands = {
            Paired.class,
            Builds.class,
            Comparison.class,
            ClientRun.class,
            LeaderKills.class,
            LoadedFailover.class,
            Overload.class,
            Fairness.class,
            SmallWrites.class,
            Operations.class,
            Restart.class,
            TestClusterCost.class,
            Move.class,
            Tiering.class,
            Mirroring.class,
            Search.class,
            Compaction.class,
            ConsumerGroups.class,
            ShareConsumers.class,
            OrderedWorkers.class,
            Consume.class,
            WideConsumer.class,
            ClientNetworks.class,
            Density.class,
            Survival.class,
            Scaling.class,
            IdleState.class,
            Ageing.class,
            MetricsCost.class,
            Syncs.class,
            Store.class
        })
public final class Bench {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = CommandLine.ScopeType.INHERIT,
            description = "Show this help.")
    boolean wantsHelp;

    Bench() {}

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Bench())
                .setUsageHelpWidth(120)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }
}
