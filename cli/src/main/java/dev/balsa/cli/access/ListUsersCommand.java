package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.UserDescription;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description = "Lists the users that have a password.",
        footer = {"", "Example:", "  balsa user list"})
final class ListUsersCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        List<UserDescription> users = admin().security().listUsers();
        if (terminal.isJson()) {
            terminal.json(users);
        } else {
            Table table = new Table("USER", "MECHANISMS");
            users.forEach(user -> table.row(user.name(), String.join(",", user.mechanisms())));
            table.lines().forEach(terminal::line);
        }
    }
}
