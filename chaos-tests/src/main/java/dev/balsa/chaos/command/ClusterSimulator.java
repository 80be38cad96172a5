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
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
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

    /**
     * Parameters of a simulation run.
     *
     * @param from first seed
     * @param seeds number of seeds
     * @param nodes brokers of each cluster, 0 to let the seed decide
     * @param threads seeds to run in parallel
     * @param operatorFaults whether to add operator faults and crashes during bootstrap
     * @param load the workload; null if the user named none
     * @param membership whether to change brokers, controllers and placement
     * @param isReplay whether a single seed is replayed
     * @param onlyFaults ids of the faults to keep in a replay; null for all
     * @param history output file for the history of a replay; null for none
     * @param verbose every event of a replay, otherwise a line for every seed
     */
    record Request(
            long from,
            int seeds,
            int nodes,
            int threads,
            boolean operatorFaults,
            @Nullable LoadKind load,
            boolean membership,
            boolean isReplay,
            @Nullable SortedSet<Integer> onlyFaults,
            @Nullable Path history,
            boolean verbose) {}

    /** Returns the exit code. */
    int run(Request request, Terminal terminal) throws InterruptedException {
        // Thousands of simulated brokers would log expected restarts, lost leaders and disk failures. Override the
        // command's log level before the first logger is created.
        System.setProperty(LOG_LEVEL, Objects.requireNonNullElse(System.getenv(LOG_LEVEL), "off"));
        BrokerLogging.install();
        BrokerLogging.disableAuditLog();
        SimulatedOptions options = options(request).withBrokers(request.nodes());
        return request.isReplay() ? replay(request, options, terminal) : runSeeds(request, options, terminal);
    }

    private static SimulatedOptions options(Request request) {
        if (request.load() == null && !request.operatorFaults() && !request.membership()) {
            return SimulatedOptions.SWARM;
        }
        return (request.operatorFaults() ? SimulatedOptions.OPERATOR_FAULTS : SimulatedOptions.DEFAULT)
                .withMembership(request.membership())
                .withLoad(Objects.requireNonNullElse(request.load(), LoadKind.RAW));
    }

    private static int runSeeds(Request request, SimulatedOptions options, Terminal terminal)
            throws InterruptedException {
        long startedNanos = System.nanoTime();
        AtomicInteger completed = new AtomicInteger();
        SimulatedSeeds.Summary summary =
                SimulatedSeeds.run(request.from(), request.seeds(), request.threads(), options, result -> {
                    if (request.verbose() || !result.passed()) {
                        terminal.progress(result.toString());
                    }
                    int count = completed.incrementAndGet();
                    if (count % 25 == 0) {
                        terminal.progress(count + " of " + request.seeds() + " seeds");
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
        if (request.operatorFaults() || options.swarm()) {
            terminal.line(summary.reportedLosses()
                    + " acknowledged records were lost in rollbacks without a witness and reported by cluster health");
        }
        SimulatedResult failing = summary.firstFailure();
        if (failing == null) {
            return ExitCode.OK;
        }
        explain(failing, options, terminal);
        return ExitCode.FAILED;
    }

    private static int replay(Request request, SimulatedOptions options, Terminal terminal) {
        SimulatedOptions replayOptions = request.verbose() ? options.withLines(terminal::line) : options;
        if (request.onlyFaults() != null) {
            Plan full = SimulatedRun.plan(request.from(), replayOptions);
            replayOptions = replayOptions.withPlan(full.with(full.faults().stream()
                    .filter(fault -> request.onlyFaults().contains(fault.id()))
                    .toList()));
        }
        SimulatedResult result = SimulatedRun.run(request.from(), replayOptions);
        Path file = request.history();
        if (file != null) {
            write(file, result);
            terminal.line("balsa chaos report " + file);
        }
        terminal.line(result.toString());
        if (result.passed()) {
            return ExitCode.OK;
        }
        if (request.onlyFaults() == null) {
            explain(result, options, terminal);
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
    private static void explain(SimulatedResult failing, SimulatedOptions options, Terminal terminal) {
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
