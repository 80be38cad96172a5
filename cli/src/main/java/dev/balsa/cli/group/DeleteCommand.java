package dev.balsa.cli.group;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.config.GroupOptionsNote;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Deletes a group and its committed offsets. The group must have no members.",
        footer = {"", "Example:", "  balsa group delete billing --yes"})
final class DeleteCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group.")
    private String group = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        if (!yes) {
            terminal.confirm("Delete group " + group + " and its committed offsets?", "--yes");
        }
        admin().groups().delete(group);
        terminal.result(Json.of("deleted", group), "deleted " + group);
        GroupOptionsNote.print(admin(), group, terminal);
    }
}
