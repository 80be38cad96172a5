package dev.balsa.cli.backup;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BackupAdmin;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "create",
        description = {
            "Backs up all topics, group offsets, transactions, options, users and ACLs as one consistent cut.",
            "Uploads only what the previous backup lacks, and continues if brokers fail or this command ends.",
            "Exits with 11 if the backup lacks records that a tiered topic has lost."
        },
        footer = {"", "Examples:", "  balsa backup create", "  balsa backup create --full --no-wait"})
final class CreateCommand extends AdminCommand {
    @Mixin
    private Waiting waiting = new Waiting(BackupView.STATUS_COMMAND);

    @Option(names = "--full", description = "Upload all local data again, instead of sharing earlier objects.")
    private boolean full;

    @Override
    protected void run() throws IOException {
        BackupAdmin backups = admin().backups();
        new JobWatcher(backups::status, full ? backups.createFull() : backups.create()).follow(waiting, terminal);
    }
}
