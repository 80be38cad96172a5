package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.workload.Bootstrap;
import dev.balsa.chaos.workload.Load;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.chaos.workload.WorkloadContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs all workloads with client crashes as the only fault. Each must give the checker enough operations and no
 * anomalies.
 */
@Tag("full")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class LoadTest {
    private static final Path HOME = Path.of("target/clusters/load").toAbsolutePath();
    private static final int PARTITIONS = 3;

    @Test
    void everyWorkloadIsCheckedAndPasses() throws Exception {
        Files.createDirectories(HOME);
        Path file = HOME.resolve("history.jsonl");
        try (ProcessCluster cluster = ProcessCluster.in(HOME, 3, List.of())) {
            cluster.up();
            cluster.balsa("topic", "create", "load", "--partitions", Integer.toString(PARTITIONS))
                    .expectSuccess();
            try (HistoryWriter history = HistoryWriter.create(file, header(), System::nanoTime)) {
                run(cluster, history);
            }
        }
        CheckResult checkResult = HistoryChecker.check(HistoryFile.open(file));
        assertEquals(List.of(), checkResult.found());
        assertEquals(List.of(), checkResult.voidReasons());
        for (Anomaly anomaly : List.of(
                Anomaly.NONLINEAR_REGISTER,
                Anomaly.OFFSET_REGRESS,
                Anomaly.STALE_COMMIT,
                Anomaly.DUPLICATE,
                Anomaly.TORN_TRANSACTION,
                Anomaly.ABORTED_READ,
                Anomaly.HANGING_TRANSACTION,
                Anomaly.HIGH_WATERMARK_REGRESS,
                Anomaly.READ_PAST_HIGH_WATERMARK)) {
            assertInstanceOf(Verdict.Absent.class, verdict(checkResult, anomaly), anomaly::text);
        }
        assertEquals(Set.of("topic", "leader", "replicas"), changes(file));
    }

    private static HistoryHeader header() {
        return new HistoryHeader(
                "load",
                0,
                3,
                List.of(),
                "",
                "",
                false,
                new HistoryHeader.MinimumActivity(1_000, 0),
                HistoryHeader.Limits.DEFAULT);
    }

    private static void run(ProcessCluster cluster, HistoryWriter history) throws Exception {
        try (Load load = new Load(
                LoadKind.all(),
                new Bootstrap(cluster.bootstrap(), Map.of()),
                "",
                WorkloadContext.of(history, "load", PARTITIONS, "load-group"),
                List.of(),
                20)) {
            history.event(new HistoryEvent.PhaseBegan(Phase.QUIET));
            load.start();
            long startNanos = System.nanoTime();
            for (int pick = 0; pick < 20; pick++) {
                load.crash(pick);
            }
            // Outlast a crashed member's session, and wait until the slowest workload has enough operations to check.
            Awaitility.await()
                    .pollInterval(1, TimeUnit.SECONDS)
                    .atMost(1, TimeUnit.MINUTES)
                    .until(() -> System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(12)
                            && history.hasEnoughSuccesses());
            load.stop();
            history.event(new HistoryEvent.PhaseBegan(Phase.FINAL_READ));
            load.readAll(60_000);
            history.event(new HistoryEvent.PhaseBegan(Phase.END));
        }
    }

    private static Verdict verdict(CheckResult checkResult, Anomaly anomaly) {
        return checkResult.verdicts().stream()
                .filter(verdict -> verdict.anomaly() == anomaly)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the kinds of admin operations that succeeded. */
    private static Set<String> changes(Path file) throws Exception {
        Set<Long> succeeded = new HashSet<>();
        HistoryFile.open(file).forEach(line -> {
            if (line.event() instanceof HistoryEvent.Succeeded ok) {
                succeeded.add(ok.operation());
            }
        });
        Set<String> changes = new HashSet<>();
        HistoryFile.open(file).forEach(line -> {
            if (line.event() instanceof HistoryEvent.Invoked invoked
                    && invoked.request() instanceof Request.Admin(String what)
                    && succeeded.contains(invoked.operation())) {
                changes.add(what.startsWith("set ") ? "topic" : what.split(" ", -1)[0]);
            }
        });
        return changes;
    }
}
