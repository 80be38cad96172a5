package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupJob;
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
            "Records keep their offsets. The cluster must use the object store that holds the backup."
        },
        footer = {
            "",
            "Examples:",
            "  balsa backup restore 20250131-040000-3fa9c1d2 --yes",
            "  balsa backup restore 20250131-040000-3fa9c1d2 --topic orders --as orders-old"
        })
final class RestoreCommand extends AdminCommand {
    @Mixin
    private Waiting waiting = new Waiting(BackupView.STATUS_COMMAND);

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

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        BackupJob job = start();
        job.warnings().forEach(warning -> terminal.progress("warning: " + warning));
        new JobWatcher(admin().backups()::status, job).follow(waiting, terminal);
    }

    private BackupJob start() throws IOException {
        if (topic != null && !topic.isEmpty()) {
            return admin().backups()
                    .restoreTopic(
                            backupId,
                            topic,
                            newName == null ? topic : newName,
                            replicationFactor,
                            Units.expand(configs));
        }
        if (topic != null || newName != null) {
            throw new CommandFailure(ExitCode.USAGE, "the topic to restore is not named", "--topic TOPIC");
        }
        if (!yes) {
            terminal.confirm("Restore all of backup " + backupId + ", including its users, ACLs and options?", "--yes");
        }
        return admin().backups().restoreCluster(backupId, replicationFactor, Units.expand(configs));
    }
}
