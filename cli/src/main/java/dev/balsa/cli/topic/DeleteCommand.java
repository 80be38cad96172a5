package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Deletes a topic and all its records.",
        footer = {"", "Example:", "  balsa topic delete logs --yes"})
final class DeleteCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        if (!yes) {
            terminal.confirm("Delete topic " + topic + " and all its records?", "--yes");
        }
        admin().deleteTopic(topic);
        terminal.result(Json.of("deleted", topic), "deleted " + topic);
    }
}
