package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupListing;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        description =
                "Lists the backups in the object store, newest first: those of this cluster, and then those of others.",
        footer = {
            "",
            "Examples:",
            "  balsa backup list",
            "  balsa backup list --from s3://backups/production",
            "  balsa backup list --from s3://backups/production --as-of 2026-03-01T04:00:00Z"
        })
final class ListCommand extends AdminCommand {
    @Mixin
    private Source source = new Source();

    @Override
    protected void run() throws IOException {
        BackupListing listing = admin().backups().list(source.url(admin().backups()));
        listing.problems().forEach(problem -> terminal.progress("warning: " + BackupView.problem(problem)));
        Table table = new Table(
                "BACKUP", "TIME", "CONDITION", "TRIGGER", "TOPICS", "PARTITIONS", "SIZE", "UPLOADED", "CLUSTER");
        for (BackupDescription backup : listing.backups()) {
            table.row(
                    backup.backupId(),
                    BackupView.time(backup.cutTimeMs()),
                    BackupView.condition(backup),
                    backup.scheduled() ? "schedule" : "manual",
                    backup.topicCount(),
                    backup.partitionCount(),
                    Units.printBytes(backup.sizeBytes()),
                    Units.printBytes(backup.uploadedBytes()),
                    backup.clusterId() + (backup.clusterId().equals(listing.clusterId()) ? " (this cluster)" : ""));
        }
        terminal.result(listing, table.lines());
    }
}
