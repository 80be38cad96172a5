package dev.balsa.chaos.command;

import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanMinimizer;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.simulated.SimulatedResult;
import dev.balsa.chaos.simulated.SimulatedRun;
import dev.balsa.chaos.simulated.SimulatedSeeds;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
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

    /** Returns the exit code. */
    int runSeeds(long from, int seeds, int threads) throws InterruptedException {
        long startedNanos = System.nanoTime();
        AtomicInteger completed = new AtomicInteger();
        SimulatedSeeds.Summary summary = SimulatedSeeds.run(from, seeds, threads, options, result -> {
            if (verbose || !result.passed()) {
                terminal.progress(result.toString());
            }
            int count = completed.incrementAndGet();
            if (count % 25 == 0) {
                terminal.progress(count + " of " + seeds + " seeds");
            }
        });
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        terminal.line(String.format(
                Locale.ROOT,
                "%d seeds, %d violations, %,d records acknowledged, %,d returned, %,d faults; %.0f s simulated in %.1f s",
                summary.seeds(),
                summary.failed(),
                summary.acknowledged(),
                summary.returned(),
                summary.faults(),
                summary.simulatedMs() / 1e3,
                seconds));
        if (summary.transactions().total() > 0) {
            terminal.line(summary.transactions().toString());
        }
        if (!summary.coverage().isEmpty()) {
            terminal.line(summary.coverage().toString());
        }
        if (options.operatorFaults() > 0 || options.swarm()) {
            terminal.line(summary.reportedLosses()
                    + " acknowledged records were lost in rollbacks without a witness and reported by cluster health");
        }
        SimulatedResult failing = summary.firstFailure();
        terminal.result(new SimulationReport.Totals(
                failing == null,
                summary.seeds(),
                summary.failed(),
                summary.simulatedMs(),
                summary.faults(),
                failing == null ? null : failing.seed()));
        if (failing == null) {
            return ExitCode.OK;
        }
        explain(failing);
        return ExitCode.FAILED;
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
