package dev.balsa.cli.group;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.GroupListing;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description = "Lists all consumer groups.",
        footer = {"", "Example:", "  balsa group list"})
final class ListCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        List<GroupListing> groups = admin().groups().list();
        if (terminal.isJson()) {
            terminal.json(groups);
        } else {
            Table table = new Table("GROUP", "STATE", "MEMBERS", "COORDINATOR", "TYPE");
            groups.forEach(group -> table.row(
                    group.name(),
                    group.state(),
                    group.members(),
                    group.coordinator(),
                    GroupView.type(group.protocolType())));
            table.lines().forEach(terminal::line);
        }
    }
}
