package dev.balsa.chaos.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.report.ResultsJson;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.client.admin.ClusterDescription.Problem;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StepGuardTest {
    private static final ClusterDescription LEADERLESS = new ClusterDescription(
            "id",
            /* controller= */ 1,
            /* controllerEpoch= */ 1,
            /* brokers= */ List.of(),
            /* topics= */ 1,
            /* partitions= */ 6,
            /* leaderless= */ List.of(new TopicPartition("chaos", 3)),
            /* underReplicated= */ List.of(),
            List.of(new Problem("HALTED", 2, "a replica has halted")),
            /* warnings= */ List.of());

    @TempDir
    Path directory;

    @Test
    void theReportNamesTheCauseAndTheFindingsOfHealth() throws Exception {
        CheckResult result = abort(new IOException("the drain timed out"), () -> ClusterHealth.findings(LEADERLESS));

        assertEquals(
                List.of(
                        "aborted: the drain timed out",
                        "cluster health: partitions without a leader: chaos-3",
                        "cluster health: HALTED: a replica has halted"),
                result.voidReasons());
        assertTrue(ResultsJson.of(result).contains("the drain timed out"));
    }

    @Test
    void aFindingThatTheCauseQuotesIsNotRepeated() throws Exception {
        assertEquals(
                List.of("aborted: not healthy: one", "cluster health: two"),
                abort(new IOException("not healthy: one"), () -> List.of("one", "two"))
                        .voidReasons());
    }

    @Test
    void aBrokersOwnRemedyIsKept() throws Exception {
        var own = new CommandFailure(ExitCode.FAILED, "broker 2 exited", "another port");

        assertEquals(
                List.of("aborted: a fault failed: broker 2 exited; try: another port"),
                abort(new IOException("a fault failed", new IOException(own.getMessage(), own)), List::of)
                        .voidReasons());
    }

    @Test
    void bugsOfTheHarnessAreReportedToo() throws Exception {
        CheckResult result = abort(new IllegalStateException("a client failed", new NoSuchFileException("x")), () -> {
            throw new IllegalStateException("no admin");
        });

        assertEquals(
                List.of(
                        "aborted: java.lang.IllegalStateException: a client failed: java.nio.file.NoSuchFileException: x",
                        "cluster health: unknown: java.lang.IllegalStateException: no admin"),
                result.voidReasons());
    }

    /** Fails a step of a run that would otherwise pass. */
    private CheckResult abort(Exception failure, Supplier<List<String>> health) throws Exception {
        Path file = directory.resolve("history.jsonl");
        var header = new HistoryHeader(
                "test",
                /* seed= */ 1,
                /* brokers= */ 3,
                List.of(),
                "",
                "",
                false,
                new HistoryHeader.MinimumActivity(0, 0),
                HistoryHeader.Limits.DEFAULT);
        try (HistoryWriter history = HistoryWriter.create(file, header, () -> 0)) {
            StepGuard guard = new StepGuard(history, health, _ -> {});
            assertTrue(guard.attempt(() -> history.event(new HistoryEvent.PhaseBegan(HistoryEvent.Phase.END))));
            assertFalse(guard.attempt(() -> {
                if (failure instanceof IOException checked) {
                    throw checked;
                }
                throw (RuntimeException) failure;
            }));
        }
        CheckResult result = HistoryChecker.check(HistoryFile.open(file));
        assertEquals(CheckResult.Outcome.VOID, result.outcome());
        return result;
    }
}
