package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.report.Banner;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.workload.LoadKind;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The short form of {@code balsa chaos run --load kafka,idle,compaction}, with faults aimed at leaders and
 * coordinators.
 */
@Tag("full")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class KafkaLoadTest {
    private static final Path HOME = Path.of("target/clusters/kafka").toAbsolutePath();
    private static final int NETWORK = 46;
    private static final int PARTITIONS = 3;

    @Test
    void kafkaClientsIdlePartitionsAndCompactedTopicsSurviveFaults() throws Exception {
        Requirement.lab(HOME);
        Plan plan = PlanText.parse(List.of(
                "balsa-plan 1",
                "duration 22000ms",
                "1 at 500ms for 1000ms power-cut leader(chaos-0)",
                "2 at 4000ms for 0ms crash-client client(1)",
                "3 at 10000ms for 2000ms pause transaction-coordinator(chaos-group-txn-kafka)",
                "4 at 14000ms for 2500ms cut coordinator(chaos-group-kafka-eager)",
                "5 at 18000ms for 0ms reset coordinator(chaos-group-kafka-consumer)"));
        RunOptions options = new RunOptions(
                "kafka",
                LabSettings.of(HOME.resolve("cluster"), 3, NETWORK).shortLived(),
                plan,
                Set.of(LoadKind.KAFKA, LoadKind.IDLE, LoadKind.COMPACTION),
                "",
                PARTITIONS,
                20,
                2_000,
                new HistoryHeader.MinimumActivity(1_000, plan.faults().size()));
        Path history = HOME.resolve("history.jsonl");
        new ChaosRun(options, System.out::println).run(history);

        CheckResult result = HistoryChecker.check(HistoryFile.open(history));
        System.out.println(Banner.of(result));
        assertEquals(List.of(), result.found());
        assertEquals(List.of(), result.voidReasons());
        for (Anomaly anomaly : List.of(
                Anomaly.LOST_WRITE,
                Anomaly.DUPLICATE,
                Anomaly.POLL_SKIP,
                Anomaly.DUAL_OWNER,
                Anomaly.STALE_COMMIT,
                Anomaly.OFFSET_REGRESS,
                Anomaly.TORN_TRANSACTION,
                Anomaly.WRONG_KEY,
                Anomaly.EARLY_TOMBSTONE_REMOVAL)) {
            assertTrue(
                    result.verdicts().stream()
                            .anyMatch(verdict -> verdict instanceof Verdict.Absent && verdict.anomaly() == anomaly),
                    () -> anomaly.text() + " was not checked");
        }
    }

    /** Twelve transactions fit into the wait for progress, and random ones would miss some of these partitions. */
    @Test
    void lowestRateIsNotMistakenForAStuckClient() throws Exception {
        Requirement.lab(HOME);
        RunOptions options = new RunOptions(
                "kafka",
                LabSettings.of(HOME.resolve("low-rate-cluster"), 1, NETWORK).shortLived(),
                PlanText.parse(List.of("balsa-plan 1", "duration 1000ms")),
                Set.of(LoadKind.KAFKA),
                "",
                /* partitions= */ 16,
                /* sendsPerSecond= */ 0.5,
                0,
                new HistoryHeader.MinimumActivity(100, 0));
        Path history = HOME.resolve("low-rate-history.jsonl");
        new ChaosRun(options, System.out::println).run(history);

        CheckResult result = HistoryChecker.check(HistoryFile.open(history));
        assertEquals(List.of(), result.found());
        assertEquals(List.of(), result.voidReasons());
    }
}
