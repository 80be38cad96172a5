package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = {
            "Deletes a backup of this cluster, or cancels it if it is running.",
            "Objects that other backups or tiered topics need are kept."
        },
        footer = {"", "Example:", "  balsa backup delete 20250131-040000-3fa9c1d2 --yes"})
final class DeleteCommand extends AdminCommand {
    @Parameters(paramLabel = "BACKUP", description = "Backup id, as shown by balsa backup list.")
    private String backupId = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        if (!yes) {
            terminal.confirm("Delete backup " + backupId + "?", "--yes");
        }
        admin().backups().delete(backupId);
        terminal.result(Json.of("deleted", backupId), "deleted " + backupId);
    }
}
