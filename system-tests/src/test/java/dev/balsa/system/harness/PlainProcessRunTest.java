package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.cluster.BrokerCores;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.report.Banner;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ErrorMapper;
import dev.balsa.system.support.LoopThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kills and operator faults against real broker processes, without privileges. */
@Tag("full")
@Timeout(600)
class PlainProcessRunTest {
    private static final Path HOME = Path.of("target/clusters/plain").toAbsolutePath();

    @Test
    void wipedDisksAndDeletedStateLoseNothing() throws Exception {
        run(
                "wiped",
                "bootstrap-crash(40) broker(1)",
                "delete-state broker(2)",
                "wipe-with-wrong-voters broker(1)",
                "wipe-two-disks broker(2)");
    }

    @Test
    void restoredCopiesLoseNothingUnreported() throws Exception {
        run("restored", "restore-while-lagging broker(1)", "restore-without-witness broker(2)");
    }

    @Test
    void aSecureClusterLosesNothing() throws Exception {
        run("secure", lab("secure").secure(), "delete-state broker(2)", "wipe-with-wrong-voters broker(1)");
    }

    @Test
    void racingAppendsNeverShareAnOffsetUnderKills() throws Exception {
        Plan plan = PlanText.parse(List.of(
                "balsa-plan 1",
                "duration 8000ms",
                "1 at 1000ms for 500ms kill leader(chaos-0)",
                "2 at 6000ms for 500ms kill leader(chaos-0)"));
        run(
                "appends",
                lab("appends"),
                plan,
                LoadKind.APPENDS,
                Anomaly.MISPLACED_APPEND,
                Anomaly.INCONSISTENT_OFFSETS,
                Anomaly.REJECTED_WRITE_SEEN,
                Anomaly.STALE_END_OFFSET);
        for (int id = 1; id <= 3; id++) {
            assertEquals(
                    LoopThreads.expected(BrokerCores.eventLoops(plan.seed(), id)),
                    LoopThreads.of(HOME.resolve("appends/broker-" + id + "/server.log")));
        }
    }

    @Test
    void aWorkloadWithoutRecordsSurvivesOverlappingRollingRestarts() throws Exception {
        Plan plan = PlanText.parse(List.of(
                "balsa-plan 1",
                "duration 4000ms",
                "1 at 0ms for 3000ms rolling-restart all",
                "2 at 1000ms for 3000ms rolling-restart all"));
        run("rolling", lab("rolling"), plan, LoadKind.REGISTER, Anomaly.NONLINEAR_REGISTER);
    }

    @Test
    void aBrokerThatCannotStartReportsItsOwnError() throws Exception {
        try (LabCluster cluster = LabCluster.create(lab("broken"), (_, _, _) -> {})) {
            Path log = cluster.host(2).log();
            Files.writeString(log.resolveSibling("broker.properties"), "node.id=7\n", StandardOpenOption.APPEND);
            cluster.start();

            CommandFailure failure = ErrorMapper.of(
                    assertThrows(IOException.class, () -> cluster.awaitHealth(LabCluster.START_TIMEOUT)));

            assertTrue(failure.getMessage().startsWith("broker 2 exited with code 2 during startup"), failure::line);
            assertTrue(failure.getMessage().contains(log.toString()), failure::line);
            assertTrue(failure.getMessage().contains("node.id is set twice"), failure::line);
            assertTrue(failure.advice().contains("check-config"), failure::line);
        }
    }

    @Test
    void aClusterThatDoesNotRecoverFromAFaultLeavesTheCauseInTheHistory() throws Exception {
        Plan plan =
                PlanText.parse(List.of("balsa-plan 1", "duration 2000ms", "1 at 0ms for 1000ms rolling-restart all"));
        Path history = HOME.resolve("stuck.jsonl");
        Path config = HOME.resolve("stuck/broker-1/broker.properties");
        var activity = new HistoryHeader.MinimumActivity(0, 1);
        var options = new RunOptions("stuck", lab("stuck"), plan, Set.of(LoadKind.RAW), "", 2, 10, 1_000, activity);

        new ChaosRun(options, line -> {
                    if (line.startsWith("traffic")) {
                        assertDoesNotThrow(() -> Files.writeString(config, "node.id=7\n", StandardOpenOption.APPEND));
                    }
                })
                .run(history);

        List<String> reasons = HistoryChecker.check(HistoryFile.open(history)).voidReasons();
        assertTrue(reasons.getFirst().contains("node.id is set twice"), reasons::toString);
        assertTrue(reasons.getFirst().contains("check-config"), reasons::toString);
        assertTrue(reasons.getLast().startsWith("cluster health: "), reasons::toString);
    }

    private static LabSettings lab(String name) {
        return LabSettings.of(HOME.resolve(name), 3, LabSettings.PLAIN_PROCESSES)
                .shortLived();
    }

    private static void run(String name, String... faults) throws Exception {
        run(name, lab(name), faults);
    }

    private static void run(String name, LabSettings lab, String... faults) throws Exception {
        List<String> lines = new ArrayList<>(List.of("balsa-plan 1", "duration " + 1_000 * faults.length + "ms"));
        for (int i = 0; i < faults.length; i++) {
            lines.add((i + 1) + " at " + 1_000 * i + "ms for 2000ms " + faults[i]);
        }
        run(name, lab, PlanText.parse(lines), LoadKind.RAW, Anomaly.FALSE_HEALTH);
    }

    private static void run(String name, LabSettings lab, Plan plan, LoadKind load, Anomaly... checked)
            throws Exception {
        RunOptions options = new RunOptions(
                name,
                lab,
                plan,
                Set.of(load),
                "",
                2,
                10,
                2_000,
                new HistoryHeader.MinimumActivity(100, plan.faults().size()));
        Path history = HOME.resolve(name + ".jsonl");
        new ChaosRun(options, System.out::println).run(history);

        CheckResult result = HistoryChecker.check(HistoryFile.open(history));
        System.out.println(Banner.of(result));
        assertEquals(List.of(), result.found());
        assertEquals(List.of(), result.voidReasons());
        for (Anomaly anomaly : checked) {
            assertTrue(
                    result.verdicts().stream()
                            .anyMatch(verdict -> verdict instanceof Verdict.Absent && verdict.anomaly() == anomaly),
                    () -> anomaly.text() + " was not checked");
        }
    }
}
