package dev.balsa.chaos.command;

import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Counter;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanMinimizer;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.simulated.BatchSummary;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.simulated.SimulatedResult;
import dev.balsa.chaos.simulated.SimulatedRun;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Implements {@code balsa simulate --cluster}. */
final class ClusterSimulator {
    private static final String LOG_LEVEL = "BALSA_LOG_LEVEL";
    private static final int MAX_MINIMISING_RUNS = 60;
    private static final int TAIL_LINES = 40;

    private final SimulatedOptions options;
    private final boolean verbose;
    private final Terminal terminal;

    /** @param verbose prints every event of a replay, otherwise a line for every seed */
    ClusterSimulator(SimulatedOptions options, boolean verbose, Terminal terminal) {
        this.options = options;
        this.verbose = verbose;
        this.terminal = terminal;
    }

    /**
     * Thousands of simulated brokers would log expected restarts, lost leaders and disk failures. Overrides the
     * command's log level, so it must be called before the first logger is created.
     */
    static void silenceBrokers() {
        System.setProperty(LOG_LEVEL, Objects.requireNonNullElse(System.getenv(LOG_LEVEL), "off"));
        BrokerLogging.install();
        BrokerLogging.disableAuditLog();
    }

    /**
     * Returns the exit code.
     *
     * @param minSeedsForAllCheckers a random mix of this many seeds fails if a checker had nothing to check
     */
    int runSeeds(long from, int seeds, int threads, int minSeedsForAllCheckers) throws InterruptedException {
        long startedNanos = System.nanoTime();
        AtomicInteger completed = new AtomicInteger();
        BatchSummary summary = BatchSummary.run(from, seeds, threads, options, result -> {
            if (verbose || !result.passed()) {
                terminal.progress(result.toString());
            }
            int count = completed.incrementAndGet();
            if (count % 25 == 0) {
                terminal.progress(count + " of " + seeds + " seeds");
            }
        });
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        printCounts(summary);
        terminal.line(String.format(
                Locale.ROOT, "%s; %.0f s simulated in %.1f s", summary, summary.simulatedMs() / 1e3, seconds));
        boolean isVoid = options.drawsOthers()
                && seeds >= minSeedsForAllCheckers
                && !summary.unchecked().isEmpty();
        if (!summary.unchecked().isEmpty()) {
            terminal.line("nothing to check for: " + String.join(", ", summary.unchecked()));
        }
        if (isVoid) {
            terminal.line(
                    "The batch fails, because these checkers prove nothing. Run more seeds, or repair the workload that feeds them.");
        }
        if (!summary.unreached().isEmpty()) {
            terminal.line("never reached: " + String.join(", ", summary.unreached()));
            if (options.drawsOthers()
                    && seeds >= BatchSummary.SEEDS_FOR_ALL_BRANCHES
                    && !summary.hasReachedRequiredBranches()) {
                terminal.line(
                        "The batch fails, because these branches are untested. Repair the fault or workload that leads there.");
                isVoid = true;
            }
        }
        Optional<SimulatedResult> failing = summary.firstFailure();
        boolean passed = failing.isEmpty() && !isVoid;
        terminal.result(Json.object(
                Json.of(
                        "checkers",
                        summary.checkers(),
                        "branches",
                        summary.branches(),
                        "allowances",
                        counts(summary, Allowance.values())),
                new SimulationReport.Totals(
                        passed,
                        summary.seeds(),
                        summary.failed(),
                        summary.simulatedMs(),
                        summary.faults(),
                        failing.map(SimulatedResult::seed).orElse(null))));
        failing.ifPresent(this::explain);
        return passed ? ExitCode.OK : ExitCode.FAILED;
    }

    private void printCounts(BatchSummary summary) {
        Table checkers = new Table("CHECKER", "CHECKS", "SEEDS");
        summary.checkers().forEach((name, checked) -> checkers.row(name, checked.checks(), checked.seeds()));
        print(checkers);
        Table branches = new Table("RARE BRANCH", "COUNT", "SEEDS");
        summary.branches().forEach((name, reached) -> branches.row(name, reached.checks(), reached.seeds()));
        print(branches);
        printCounts("ALLOWANCE", counts(summary, Allowance.values()));
        printCounts("EVENT", counts(summary, Coverage.Event.values()));
    }

    private void printCounts(String heading, Map<String, Long> counts) {
        Table table = new Table(heading, "COUNT");
        counts.forEach((name, count) -> table.row(name, count));
        print(table);
    }

    private void print(Table table) {
        table.lines().forEach(terminal::line);
        terminal.line("");
    }

    private static Map<String, Long> counts(BatchSummary summary, Counter[] counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        Arrays.stream(counters)
                .forEach(
                        counter -> counts.put(counter.text(), summary.coverage().get(counter)));
        return counts;
    }

    /**
     * Returns the exit code.
     *
     * @param onlyFaults ids of the faults to keep; null for all
     * @param file receives the history; null for none
     */
    int replay(long seed, @Nullable SortedSet<Integer> onlyFaults, @Nullable Path file) {
        SimulatedOptions replayOptions = verbose ? options.withLines(terminal::line) : options;
        if (onlyFaults != null) {
            Plan full = SimulatedRun.plan(seed, replayOptions);
            replayOptions = replayOptions.withPlan(full.with(full.faults().stream()
                    .filter(fault -> onlyFaults.contains(fault.id()))
                    .toList()));
        }
        SimulatedResult result = SimulatedRun.run(seed, replayOptions);

        if (file != null) {
            write(file, result);
            terminal.line("balsa chaos report " + file);
        }
        terminal.result(
                Json.of("seed", seed, "passed", result.passed(), "summary", result.toString()), result.toString());
        if (result.passed()) {
            return ExitCode.OK;
        }
        if (onlyFaults == null) {
            explain(result);
        }
        return ExitCode.FAILED;
    }

    private static void write(Path file, SimulatedResult result) {
        try {
            HistoryFile.write(file, result.history());
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the history cannot be written: " + e.getMessage(),
                    "pass a writable path to --history");
        }
    }

    /** Minimises the failing plan and prints it with the command that reproduces the failure. */
    private void explain(SimulatedResult failing) {
        if (failing.violation() != null && failing.violation().getCause() != null) {
            // The message of an unexpected exception does not say where it was thrown.
            StringWriter trace = new StringWriter();
            failing.violation().getCause().printStackTrace(new PrintWriter(trace));
            trace.toString().lines().forEach(terminal::line);
        }
        terminal.progress(
                "Minimizing the plan of seed " + failing.seed() + " in up to " + MAX_MINIMISING_RUNS + " runs");
        Plan full = SimulatedRun.plan(failing.seed(), options);
        Plan smallest = PlanMinimizer.minimise(full, MAX_MINIMISING_RUNS, plan -> {
                    // A plan without faults does not pass either, but it shows nothing.
                    SimulatedResult result = SimulatedRun.run(failing.seed(), options.withPlan(plan));
                    return result.violation() != null
                            || !result.checkResult().found().isEmpty();
                })
                .smallest();
        SimulatedResult shown = SimulatedRun.run(failing.seed(), options.withPlan(smallest));
        terminal.line("seed " + failing.seed() + " with the smallest failing plan found:");
        PlanText.lines(smallest).forEach(terminal::line);
        terminal.line(shown.toString());
        shown.tail().stream()
                .skip(Math.max(0, shown.tail().size() - TAIL_LINES))
                .forEach(terminal::line);
        terminal.line("reproduce: " + options.replayCommand(failing.seed()));
    }
}
