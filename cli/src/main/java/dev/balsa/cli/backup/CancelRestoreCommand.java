package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.client.admin.BackupJob;
import java.io.IOException;
import java.util.Optional;
import picocli.CommandLine.Command;

@Command(
        name = "cancel-restore",
        description = "Ends the running restore or dry run, and removes all that it has added.",
        footer = {"", "Example:", "  balsa backup cancel-restore"})
final class CancelRestoreCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        Optional<BackupJob> cancelled = admin().backups().cancelRestore();
        terminal.result(
                Json.of("cancelled", cancelled.isPresent()),
                cancelled.map(job -> "cancelled the " + BackupView.name(job)).orElse("no restore is running"));
    }
}
