package dev.balsa.chaos.mutant;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.run.AnomalyMonitor;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.workload.LoadKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A chaos run of about a minute with all workloads, which stops at the first expected anomaly. It has no time limit of
 * its own: a lost write may show only in the final read, however long the machine takes to get there.
 */
final class ShortRun {
    private static final int BROKERS = 3;
    private static final int NETWORK = 42;
    private static final int PARTITIONS = 6;
    private static final int SENDS_PER_SECOND = 40;
    private static final long QUIET_MS = 4_000;

    static final List<String> PARTITION_NAMES = IntStream.range(0, PARTITIONS)
            .mapToObj(number -> RunOptions.TOPIC + "-" + number)
            .toList();

    /**
     * @param wanted the expected anomalies that were found
     * @param others any other anomalies found
     * @param seconds time until detection or the end of the run
     * @param isVoid whether the run was inconclusive
     */
    record Outcome(Set<Anomaly> wanted, Set<Anomaly> others, double seconds, boolean isVoid, String summary) {}

    private final Path home;

    /** @param home directory for clusters and histories */
    ShortRun(Path home) {
        this.home = home;
    }

    /**
     * @param patch directory prepended to the brokers' class path
     * @param wanted the anomalies to look for
     * @param stopsEarly whether the run ends at the first of them, for which it is checked while it runs
     */
    Outcome run(String name, Plan plan, @Nullable Path patch, Set<Anomaly> wanted, boolean stopsEarly)
            throws Exception {
        Files.createDirectories(home);
        Path history = home.resolve(name + "-" + plan.seed() + ".jsonl");
        Files.deleteIfExists(history);
        LabSettings lab = LabSettings.of(home.resolve("lab"), BROKERS, NETWORK).shortLived();
        RunOptions options = new RunOptions(
                name,
                patch == null ? lab : lab.patchedBy(patch),
                plan,
                LoadKind.all(),
                "",
                PARTITIONS,
                SENDS_PER_SECOND,
                QUIET_MS,
                new HistoryHeader.MinimumActivity(1_000, plan.faults().size()));
        long startNanos = System.nanoTime();
        AnomalyMonitor watch = new AnomalyMonitor(history, wanted);
        new ChaosRun(options, stopsEarly ? watch : () -> false, line -> {}).run(history);
        double seconds = watch.found().isEmpty() ? seconds(startNanos) : watch.seconds();
        CheckResult checkResult = HistoryChecker.check(HistoryFile.open(history));
        Set<Anomaly> found = EnumSet.noneOf(Anomaly.class);
        Set<Anomaly> others = EnumSet.noneOf(Anomaly.class);
        found.addAll(watch.found());
        checkResult
                .found()
                .forEach(verdict -> (wanted.contains(verdict.anomaly()) ? found : others).add(verdict.anomaly()));
        return new Outcome(
                found,
                others,
                seconds,
                !checkResult.voidReasons().isEmpty(),
                checkResult.statistics().operations() + " operations, "
                        + checkResult.statistics().faultCount() + " faults " + checkResult.voidReasons());
    }

    private static double seconds(long startNanos) {
        return (System.nanoTime() - startNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }
}
