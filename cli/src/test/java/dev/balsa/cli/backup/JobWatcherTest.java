package dev.balsa.cli.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Waiting;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupStatus;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class JobWatcherTest {
    @Command(name = "test")
    private static final class Host {
        @Mixin
        final Terminal terminal = new Terminal();
    }

    @Test
    void outlastsAnOutageAndFailsWithTheJob() {
        var isDown = new AtomicBoolean(true);
        var watcher = new JobWatcher(
                () -> {
                    if (isDown.getAndSet(false)) {
                        throw new ClientTimeoutException("no broker responded", false);
                    }
                    return new BackupStatus(
                            "",
                            0,
                            0,
                            null,
                            List.of(
                                    job("newer", BackupJob.State.COMPLETE, ""),
                                    job("own", BackupJob.State.FAILED, "no space")));
                },
                job("own", BackupJob.State.RUNNING, ""));
        Host host = new CommandLine(new Host()).getCommand();

        CommandFailure failure =
                assertThrows(CommandFailure.class, () -> watcher.await(new Waiting(""), host.terminal));
        assertEquals("backup b has failed: no space", failure.getMessage());
        assertEquals(ExitCode.FAILED, failure.exitCode());
    }

    private static BackupJob job(String id, BackupJob.State state, String error) {
        return new BackupJob(id, BackupJob.Kind.BACKUP, state, "b", 0, "", 0, 0, 0, 0, error, List.of());
    }
}
