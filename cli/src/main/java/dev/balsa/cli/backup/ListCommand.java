package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupListing;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description =
                "Lists the complete backups in the object store, including those of other clusters, newest first.",
        footer = {"", "Example:", "  balsa backup list"})
final class ListCommand extends AdminCommand {

    @Override
    protected void run() throws IOException {
        BackupListing listing = admin().backups().list();
        listing.problems().forEach(problem -> terminal.progress("warning: " + BackupView.problem(problem)));
        Table table = new Table("BACKUP", "TIME", "TRIGGER", "TOPICS", "PARTITIONS", "SIZE", "UPLOADED", "CLUSTER");
        for (BackupDescription backup : listing.backups()) {
            table.row(
                    backup.backupId(),
                    BackupView.time(backup.cutTimeMs()),
                    backup.scheduled() ? "schedule" : "manual",
                    backup.topicCount(),
                    backup.partitionCount(),
                    Units.printBytes(backup.sizeBytes()),
                    Units.printBytes(backup.uploadedBytes()),
                    backup.clusterId());
        }
        terminal.result(listing, table.lines());
    }
}
