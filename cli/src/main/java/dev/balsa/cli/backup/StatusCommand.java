package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupAdmin;
import dev.balsa.client.admin.BackupStatus;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "status",
        description =
                "Shows the schedule, the newest backup, the scrub, and the running and recent backups and restores.",
        footer = {"", "Examples:", "  balsa backup status", "  balsa backup status --wait"})
final class StatusCommand extends AdminCommand {

    @Option(
            names = "--wait",
            description = "First wait for the newest job to end, and fail if it has failed or is partial.")
    private boolean wait;

    @Override
    protected void run() throws IOException {
        BackupAdmin backups = admin().backups();
        BackupStatus status = backups.status();
        if (wait && !status.jobs().isEmpty()) {
            new JobWatcher(backups::status, status.jobs().getFirst())
                    .await(new Waiting(BackupView.STATUS_COMMAND), terminal);
            status = backups.status();
        }
        terminal.result(status, BackupView.status(status));
    }
}
