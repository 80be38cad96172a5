package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.RestoreOptions;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = {
            "Restores a backup into a cluster without topics, or one of its topics into any cluster.",
            "Records keep their offsets. A restore that fails removes all that it has added."
        },
        footer = {
            "",
            "Examples:",
            "  balsa backup restore 20250131-040000-3fa9c1d2 --yes",
            "  balsa backup restore 20250131-040000-3fa9c1d2 --from s3://backups/production --dry-run",
            "  balsa backup restore 20250131-040000-3fa9c1d2 --topic orders --as orders-old"
        })
final class RestoreCommand extends AdminCommand {
    @Mixin
    private Waiting waiting = new Waiting(BackupView.STATUS_COMMAND);

    @Mixin
    private Source source = new Source();

    @Parameters(paramLabel = "BACKUP", description = "Backup id, as shown by balsa backup list.")
    private String backupId = "";

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Restore only the records and options of this topic.")
    private @Nullable String topic;

    @Option(
            names = "--as",
            paramLabel = "NEW_NAME",
            description = "Name of the restored topic, which must not exist (default: its old name).")
    private @Nullable String newName;

    @Option(
            names = {"-r", "--replication-factor"},
            paramLabel = "N",
            description = "Replicas per partition (default: as in the backup, and at most the number of brokers).")
    private int replicationFactor;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description =
                    "Option to set on every restored topic. Records keep their age, so retention.ms=-1 saves those of an old backup.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--dry-run",
            description = "Only check names, options, free space and every object, and exit as the restore would.")
    private boolean dryRun;

    @Option(
            names = "--partial",
            description = "Restore what survives of a corrupt backup. Lists the lost ranges, which consumers skip, and"
                    + " then exits with 11. A transaction may lack some of its records.")
    private boolean partial;

    @Option(
            names = "--past-backup",
            description = "Continue tiered partitions through the segments that were uploaded after the backup. A"
                    + " transaction may then lack records, and groups and queues repeat records.")
    private boolean pastBackup;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        BackupJob job = start();
        new JobWatcher(admin().backups()::status, job).follow(waiting, terminal);
    }

    private BackupJob start() throws IOException {
        var options = new RestoreOptions(
                replicationFactor, Units.expand(configs), source.url(admin().backups()), dryRun, partial, pastBackup);
        if (topic != null && !topic.isEmpty()) {
            return admin().backups().restoreTopic(backupId, topic, newName == null ? topic : newName, options);
        }
        if (topic != null || newName != null) {
            throw new CommandFailure(ExitCode.USAGE, "the topic to restore is not named", "--topic TOPIC");
        }
        if (!yes && !dryRun) {
            terminal.confirm("Restore all of backup " + backupId + ", including its users, ACLs and options?", "--yes");
        }
        return admin().backups().restoreCluster(backupId, options);
    }
}
