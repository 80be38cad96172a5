package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.config.GroupOptionsNote;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Deletes a queue, or a share group with all its queues. The topics keep their records.",
        footer = {"", "Example:", "  balsa queue delete mailers --yes"})
final class DeleteCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Only the queue on this topic.")
    private String topic = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        String subject = topic.isEmpty() ? "share group " + group : "queue " + group + " on " + topic;
        if (!yes) {
            terminal.confirm("Delete " + subject + " and forget which records are finished?", "--yes");
        }
        admin().queues().delete(group, topic);
        terminal.result(Json.of("deleted", group, "topic", topic.isEmpty() ? null : topic), "deleted " + subject);
        if (topic.isEmpty()) {
            GroupOptionsNote.print(admin(), group, terminal);
        }
    }
}
