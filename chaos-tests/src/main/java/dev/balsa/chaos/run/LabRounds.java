package dev.balsa.chaos.run;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.CheckResult.Outcome;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.nemesis.FaultEffects;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.RoundPlan;
import dev.balsa.chaos.plan.RunNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the rounds of a {@link Soak} on one lab cluster, whose brokers keep running between them. Each round has a
 * directory for its plan and report. Only the last two keep their history and the brokers' logs.
 */
public final class LabRounds implements Soak.Rounds, AutoCloseable {
    private static final String HISTORY = "history.jsonl";

    /** Checks a history and writes its report. */
    public interface Reporter {
        CheckResult check(Path history, Path directory) throws IOException;
    }

    private final Path output;
    private final BiFunction<Plan, Path, RunOptions> options;
    private final Reporter reporter;
    private final Interruption interruption;
    private final Consumer<String> progress;
    private final Exits exits = new Exits();
    private final LabCluster cluster;
    private final RetainedData retained;
    private @Nullable Round previous;

    /**
     * Creates the cluster's machines.
     *
     * @param options returns the options of a round from its plan and the plan's file
     */
    public LabRounds(
            LabSettings lab,
            Path output,
            BiFunction<Plan, Path, RunOptions> options,
            Reporter reporter,
            Interruption interruption,
            Consumer<String> progress)
            throws IOException {
        this.output = output;
        this.options = options;
        this.reporter = reporter;
        this.interruption = interruption;
        this.progress = progress;
        this.cluster = LabCluster.create(lab, exits);
        this.retained = new RetainedData(cluster);
    }

    /** Returns the directory of a round within the output directory of a run. */
    public static Path directory(Path output, int number) {
        return output.resolve("round-" + number);
    }

    @Override
    public RoundResult run(int number, RoundPlan plan) throws IOException, InterruptedException {
        Consumer<String> lines = line -> progress.accept("round " + number + ": " + line);
        Path directory = Files.createDirectories(directory(output, number));
        Path planFile = Files.write(directory.resolve("plan.txt"), PlanText.lines(plan.plan()));
        RunOptions roundOptions = options.apply(plan.plan(), planFile);
        RunNames names = RunNames.ofRound(number);
        Round round = new Round(roundOptions, names, interruption, lines);
        FaultEffects effects = new FaultEffects(cluster, plan.trials());
        List<RetainedData.Comparison> comparisons = new ArrayList<>();
        Path file = directory.resolve(HISTORY);
        try (HistoryWriter history = round.createHistory(file)) {
            exits.recordIn(history);
            try {
                StepGuard guard = new StepGuard(history, cluster::healthFindings, lines);
                guard.attempt(() -> {
                    Round before = previous;
                    if (before == null) {
                        round.bootstrap(cluster, history, effects);
                    } else {
                        lines.accept("deleting checked data");
                        rotateFiles(before, number - 1);
                        retained.deleteTheRest();
                    }
                    if (round.run(cluster, history, guard, effects, () -> false)) {
                        comparisons.addAll(retained.readAgain());
                    }
                });
                interruption.recordIn(history);
            } finally {
                exits.recordIn(null);
            }
        }
        previous = round;
        CheckResult checked = reporter.check(file, directory);
        retained.add(names, roundOptions.partitions(), FinalReadDigest.of(HistoryFile.open(file), names.topic()));
        return result(number, checked, comparisons, effects);
    }

    private RoundResult result(
            int number, CheckResult checked, List<RetainedData.Comparison> comparisons, FaultEffects effects)
            throws IOException {
        List<String> problems = new ArrayList<>();
        comparisons.forEach(comparison ->
                comparison.differences().forEach(difference -> problems.add("lost-retained-data: " + difference)));
        Outcome outcome = problems.isEmpty() ? checked.outcome() : Outcome.FAILED;
        for (Verdict.Found found : checked.found()) {
            problems.add(
                    found.anomaly().text() + ": " + found.examples().getFirst().description());
        }
        problems.addAll(checked.voidReasons());
        return new RoundResult(
                number,
                outcome,
                problems,
                checked.statistics().operations(),
                comparisons.stream().mapToLong(RetainedData.Comparison::records).sum(),
                checked.statistics().faults(),
                effects.effectiveKinds(),
                ResourceUse.measure(cluster, output));
    }

    /** Moves the logs of a round into its directory, and deletes the large files of the round before it. */
    private void rotateFiles(Round round, int number) throws IOException {
        Files.deleteIfExists(directory(output, number - 1).resolve(HISTORY));
        for (BrokerHost host : cluster.hosts()) {
            String log = "broker-" + host.id() + ".log";
            Files.deleteIfExists(directory(output, number - 1).resolve(log));
            // What a broker has logged since the round's last search stays for the next round.
            host.rotateLog(directory(output, number).resolve(log), round.searchedLogBytes(host.id()));
        }
    }

    @Override
    public void close() throws IOException {
        cluster.close();
    }

    /** Records the exits of brokers. One between two rounds goes to the history of the second. */
    private static final class Exits implements BrokerHost.ExitListener {
        private final List<HistoryEvent> pending = new ArrayList<>();
        private @Nullable HistoryWriter history;

        @Override
        public synchronized void onExit(int broker, int exitCode, boolean isExpected) {
            pending.add(new HistoryEvent.BrokerExited(broker, exitCode, isExpected));
            recordIn(history);
        }

        /** @param current null between rounds */
        synchronized void recordIn(@Nullable HistoryWriter current) {
            history = current;
            if (current != null) {
                pending.forEach(current::event);
                pending.clear();
            }
        }
    }
}
