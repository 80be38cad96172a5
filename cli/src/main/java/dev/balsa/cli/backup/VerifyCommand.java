package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupVerification;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "verify",
        description =
                "Has the brokers download and check every object of a backup. Exits with 1 if any is missing or corrupt.",
        footer = {"", "Example:", "  balsa backup verify 20250131-040000-3fa9c1d2"})
final class VerifyCommand extends AdminCommand {
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Parameters(paramLabel = "BACKUP", description = "Backup id, as shown by balsa backup list.")
    private String backupId = "";

    private long reportedNanos = System.nanoTime();

    @Override
    protected void run() throws IOException {
        BackupVerification result = admin().backups().verify(backupId, this::report);
        if (!result.problems().isEmpty()) {
            terminal.result(
                    result, result.problems().stream().map(BackupView::problem).toList());
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "backup " + backupId + " has " + result.problems().size() + " missing or corrupt objects",
                    "put them back from a copy of the store; unless they are tiered segments, balsa backup create --full also gives an intact backup");
        }
        terminal.result(
                result,
                "backup " + backupId + " is intact: " + result.checkedObjects() + " objects, "
                        + Units.printBytes(result.checkedBytes()));
    }

    private void report(BackupVerification progress) {
        if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
            reportedNanos = System.nanoTime();
            terminal.progress("checked " + Units.printBytes(progress.checkedBytes()) + " of "
                    + Units.printBytes(progress.totalBytes()));
        }
    }
}
