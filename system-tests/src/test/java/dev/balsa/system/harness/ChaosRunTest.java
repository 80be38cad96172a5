package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.workload.LoadKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs all workloads against a three-broker lab cluster. Guarantees must hold under mixed faults, and the checker must
 * detect disks that skip fsync. For another seed or a longer run, use {@code -Dbalsa.chaos.seed=N
 * -Dbalsa.chaos.seconds=N}.
 */
@Tag("full")
@Timeout(value = 30, unit = java.util.concurrent.TimeUnit.MINUTES)
class ChaosRunTest {
    private static final Path HOME = Path.of("target/clusters/runs").toAbsolutePath();
    private static final int NETWORK = 41;
    private static final int PARTITIONS = 6;

    @BeforeAll
    static void requireLab() {
        Requirement.lab(HOME);
    }

    @Test
    void mixedFaultsViolateNoGuarantee() throws Exception {
        long seed = Long.getLong("balsa.chaos.seed", 29);
        long seconds = Long.getLong("balsa.chaos.seconds", 40);
        List<String> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> RunOptions.TOPIC + "-" + number)
                .toList();
        Plan plan = PlanGenerator.generate(
                seed, PlanOptions.of(seconds * 1_000, Nemesis.kinds(), partitions, List.of(RunOptions.GROUP)));
        String replay = "-Pfull -Dtest=ChaosRunTest -Dbalsa.test.args=\"-Dbalsa.chaos.seed=" + seed
                + " -Dbalsa.chaos.seconds=" + seconds + "\"";
        CheckResult checkResult = run("mixed", plan, replay, new HistoryHeader.MinimumActivity(2_000, 8));
        assertEquals(List.of(), checkResult.found(), replay);
        assertEquals(List.of(), checkResult.voidReasons(), () -> "the run proves nothing: " + replay);
    }

    /**
     * Negative control: shows that the power cuts of the other tests really drop unsynced data. The kernel may write
     * that data back at any time, so one run without a loss does not refute this.
     */
    @Test
    void detectsDataLossWhenFsyncIsSkipped() throws Exception {
        Plan plan = PlanText.parse(List.of(
                "balsa-plan 1",
                "seed 1",
                "duration 12000ms",
                "1 at 500ms for 11000ms lying-sync all",
                "2 at 6000ms for 500ms power-cut all"));
        List<String> outcomes = new ArrayList<>();
        while (outcomes.size() < 3) {
            String name = "lying-" + outcomes.size();
            CheckResult checkResult = run(name, plan, "", new HistoryHeader.MinimumActivity(100, 2));
            List<Anomaly> anomalies =
                    checkResult.found().stream().map(found -> found.anomaly()).toList();
            // Readers saw every record before it was lost.
            if (anomalies.contains(Anomaly.UNREAD) || hasQuarantinedLostWrites(HOME.resolve(name))) {
                return;
            }
            outcomes.add(anomalies + " " + checkResult.voidReasons());
        }
        fail("no run lost a record: " + outcomes);
    }

    /**
     * If the kernel happens to write back one broker's lineage file, that broker witnesses what the others have lost.
     * They quarantine their data, and no majority is left to serve the read that would show the loss.
     */
    private static boolean hasQuarantinedLostWrites(Path cluster) throws IOException {
        for (int id = 1; id <= 3; id++) {
            String log = Files.readString(cluster.resolve("broker-" + id + "/server.log"));
            if (log.contains("or lost synced writes")) {
                return true;
            }
        }
        return false;
    }

    /** Flips enough bits to hit the synced part of the journal, after the slowest workload has made progress. */
    @Test
    void brokerWithCorruptJournalGetsEmptyDisk() throws Exception {
        Plan plan = PlanText.parse(
                List.of("balsa-plan 1", "seed 1", "duration 20000ms", "1 at 10000ms for 500ms bit-flip(30000) one(1)"));
        CheckResult checkResult = run("corrupt", plan, "", new HistoryHeader.MinimumActivity(100, 1));
        assertEquals(List.of(), checkResult.found());
        assertEquals(List.of(), checkResult.voidReasons());
        try (Stream<String> lines = Files.lines(HOME.resolve("corrupt.jsonl"))) {
            assertEquals(
                    1,
                    lines.filter(line ->
                                    line.contains("\"type\":\"exit\"") && line.contains("\"code\":1,\"expected\":true"))
                            .count());
        }
    }

    private static CheckResult run(String name, Plan plan, String replay, HistoryHeader.MinimumActivity floor)
            throws Exception {
        Path history = HOME.resolve(name + ".jsonl");
        new ChaosRun(
                        new RunOptions(
                                name,
                                LabSettings.of(HOME.resolve(name), 3, NETWORK).shortLived(),
                                plan,
                                LoadKind.all(),
                                replay,
                                PARTITIONS,
                                30,
                                4_000,
                                floor),
                        line -> System.out.println("chaos run " + name + ", seed " + plan.seed() + ": " + line))
                .run(history);
        CheckResult checkResult = HistoryChecker.check(HistoryFile.open(history));
        System.out.println("chaos run " + name + ", seed " + plan.seed() + ": " + checkResult.statistics());
        return checkResult;
    }
}
