package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupContents;
import dev.balsa.client.admin.BackupDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description =
                "Shows the topics, offsets and options in a backup, until when it is locked, and what it is known to have lost.",
        footer = {"", "Example:", "  balsa backup describe 20250131-040000-3fa9c1d2"})
final class DescribeCommand extends AdminCommand {
    @Mixin
    private Source source = new Source();

    @Parameters(paramLabel = "BACKUP", description = "Backup id, as shown by balsa backup list.")
    private String backupId = "";

    @Override
    protected void run() throws IOException {
        BackupContents contents = admin().backups().describe(backupId, source.url(admin().backups()));
        BackupDescription backup = contents.backup();
        List<String> lines = new ArrayList<>(List.of(
                "backup " + backup.backupId() + ": " + BackupView.contents(backup),
                "taken: " + BackupView.time(backup.cutTimeMs()) + ", by cluster " + backup.clusterId(),
                "condition: " + BackupView.condition(backup),
                "protected: " + protection(contents.protection())));
        lines.addAll(BackupView.lost(contents.lost(), contents.lost().size()));
        contents.topics().forEach(topic -> lines.addAll(lines(topic)));
        terminal.result(contents, lines);
    }

    private static String protection(BackupContents.Protection protection) {
        if (protection.unknown()) {
            return "unknown, because the brokers may not read locks (s3:GetObjectRetention)";
        }
        Instant until = BackupView.time(protection.untilMs());
        String locks = protection.untilMs() == 0
                ? "no"
                : until.isAfter(Instant.now()) ? "until " + until + ", by Object Lock" : "no longer, since " + until;
        return locks
                + (protection.incomplete() ? "; the store rejected an extension of the locks of older objects" : "");
    }

    private static List<String> lines(BackupContents.Topic topic) {
        List<String> lines = new ArrayList<>(
                List.of("", "topic " + topic.name() + ", replication factor " + topic.replicationFactor()));
        topic.configs().forEach((key, value) -> lines.add("  " + key + "=" + value));
        Table table = new Table("PARTITION", "START", "END", "SIZE");
        for (BackupContents.Partition partition : topic.partitions()) {
            table.row(
                    partition.partition(),
                    partition.startOffset(),
                    partition.endOffset(),
                    Units.printBytes(partition.sizeBytes()));
        }
        table.lines().forEach(line -> lines.add("  " + line));
        return lines;
    }
}
