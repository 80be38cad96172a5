package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.report.Banner;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.workload.LoadKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Operator faults against real broker processes, without privileges. */
@Tag("long")
@Timeout(600)
class PlainProcessRunTest {
    private static final Path HOME = Path.of("target/clusters/plain").toAbsolutePath();

    @Test
    @Tag("full")
    void wipedDisksAndDeletedStateLoseNothing() throws Exception {
        run(
                "wiped",
                "bootstrap-crash(40) broker(1)",
                "delete-state broker(2)",
                "wipe-with-wrong-voters broker(1)",
                "wipe-two-disks broker(2)");
    }

    @Test
    @Tag("full")
    void restoredCopiesLoseNothingUnreported() throws Exception {
        run("restored", "restore-while-lagging broker(1)", "restore-without-witness broker(2)");
    }

    @Test
    void aSecureClusterLosesNothing() throws Exception {
        run("secure", lab("secure").secure(), "delete-state broker(2)", "wipe-with-wrong-voters broker(1)");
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
        RunOptions options = new RunOptions(
                name,
                lab,
                PlanText.parse(lines),
                Set.of(LoadKind.RAW),
                "",
                2,
                10,
                2_000,
                new HistoryHeader.MinimumActivity(100, faults.length));
        Path history = HOME.resolve(name + ".jsonl");
        new ChaosRun(options, System.out::println).run(history);

        CheckResult result = HistoryChecker.check(HistoryFile.open(history));
        System.out.println(Banner.of(result));
        assertEquals(List.of(), result.found());
        assertEquals(List.of(), result.voidReasons());
        assertTrue(result.verdicts().stream()
                .anyMatch(verdict -> verdict instanceof Verdict.Absent && verdict.anomaly() == Anomaly.FALSE_HEALTH));
    }
}
