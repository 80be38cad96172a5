package dev.balsa.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Waiting;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupJob.Kind;
import dev.balsa.client.admin.BackupJob.State;
import dev.balsa.client.admin.BackupStatus;
import dev.balsa.client.admin.LostRange;
import dev.balsa.client.admin.ScrubStatus;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class JobWatcherTest {
    private static final List<String> LOST_LINES = List.of(
            "lost: x.rows is missing",
            "lost: topic t, partition 1, offsets 100 to 199: y.log is corrupt",
            "lost: 3 more, which the log of the active controller lists");

    @Command(name = "test")
    private static final class Host {
        @Mixin
        final Terminal terminal = new Terminal();
    }

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void outlastsAnOutageAndFailsWithTheJob() {
        var isDown = new AtomicBoolean(true);
        var watcher = new JobWatcher(
                () -> {
                    if (isDown.getAndSet(false)) {
                        throw new ClientTimeoutException("no broker responded", false);
                    }
                    return status(job("newer", Kind.BACKUP, State.COMPLETE), job("own", Kind.BACKUP, State.FAILED));
                },
                job("own", Kind.BACKUP, State.RUNNING));

        CommandFailure failure = assertThrows(CommandFailure.class, () -> follow(watcher));
        assertEquals("backup b has failed: no space", failure.getMessage());
        assertEquals(ExitCode.FAILED, failure.exitCode());
        assertEquals(LOST_LINES, out.toString().lines().toList());
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void aPartialJobListsItsLossesAndIsNotCalledComplete(Kind kind) {
        var watcher = new JobWatcher(() -> status(job("own", kind, State.PARTIAL)), job("own", kind, State.RUNNING));

        CommandFailure failure = assertThrows(CommandFailure.class, () -> follow(watcher));
        assertEquals(ExitCode.PARTIAL, failure.exitCode());
        assertEquals(LOST_LINES, out.toString().lines().toList());
        assertFalse((err + failure.line()).contains("complete"), failure.line());
    }

    @Test
    void aDryRunPrintsEachWarningOnceAndRestoresNothing() {
        follow(new JobWatcher(
                () -> status(job("own", Kind.DRY_RUN, State.COMPLETE, "early", "late")),
                job("own", Kind.DRY_RUN, State.RUNNING, "early")));

        assertEquals(
                List.of("warning: early", "warning: late"),
                err.toString().lines().toList());
        assertEquals(
                "dry run of b has passed; nothing was restored", out.toString().strip());
    }

    private void follow(JobWatcher watcher) {
        Host host = new CommandLine(new Host())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .getCommand();
        watcher.follow(new Waiting(""), host.terminal);
    }

    private static BackupStatus status(BackupJob... jobs) {
        return new BackupStatus("", 0, 0, null, List.of(jobs), new ScrubStatus(0, 0, 0, 0, "", List.of(), 0));
    }

    private static BackupJob job(String id, Kind kind, State state, String... warnings) {
        List<LostRange> lost = state == State.FAILED || state == State.PARTIAL
                ? List.of(
                        new LostRange("", 0, 0, 0, "x.rows is missing"),
                        new LostRange("t", 1, 100, 200, "y.log is corrupt"))
                : List.of();
        String error = state == State.FAILED ? "no space" : "";
        return new BackupJob(
                id, kind, state, "b", 0, "", 0, 0, 0, 0, error, List.of(warnings), lost, lost.isEmpty() ? 0 : 5);
    }
}
