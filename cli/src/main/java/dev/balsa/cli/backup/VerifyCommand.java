package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupVerification;
import dev.balsa.client.admin.ObjectProblem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "verify",
        description =
                "Has the brokers download and check every object of a backup. Exits with 1 if it cannot be restored in full.",
        footer = {"", "Example:", "  balsa backup verify 20250131-040000-3fa9c1d2"})
final class VerifyCommand extends AdminCommand {
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Mixin
    private Source source = new Source();

    @Parameters(paramLabel = "BACKUP", description = "Backup id, as shown by balsa backup list.")
    private String backupId = "";

    private long reportedNanos = System.nanoTime();

    @Override
    protected void run() throws IOException {
        BackupVerification result = admin().backups().verify(backupId, source.url(admin().backups()), this::report);
        List<String> losses = new ArrayList<>();
        for (ObjectProblem problem : result.problems()) {
            if (problem.recoverable()) {
                terminal.progress("warning: " + BackupView.problem(problem) + "; a restore does without it");
            } else {
                losses.add(BackupView.problem(problem));
            }
        }
        if (!losses.isEmpty()) {
            terminal.result(result, losses);
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "backup " + backupId + " has " + losses.size() + " missing or corrupt objects",
                    "balsa backup scrub on the cluster that took it, or put them back from a copy of the store;"
                            + " balsa backup restore --partial restores what survives");
        }
        terminal.result(
                result,
                "backup " + backupId + (result.problems().isEmpty() ? " is intact: " : " can be restored in full: ")
                        + result.checkedObjects() + " objects, " + Units.printBytes(result.checkedBytes()));
    }

    private void report(BackupVerification progress) {
        if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
            reportedNanos = System.nanoTime();
            terminal.progress("checked " + Units.printBytes(progress.checkedBytes()) + " of "
                    + Units.printBytes(progress.totalBytes()));
        }
    }
}
