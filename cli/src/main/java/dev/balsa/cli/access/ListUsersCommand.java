package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.UserDescription;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        description = "Lists the users that have a password.",
        footer = {"", "Example:", "  balsa user list"})
final class ListUsersCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private OutputFormat format = new OutputFormat();

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            List<UserDescription> users = admin.security().listUsers();
            if (format.isJson()) {
                terminal.json(users);
            } else {
                Table table = new Table("USER", "MECHANISMS");
                users.forEach(user -> table.row(user.name(), String.join(",", user.mechanisms())));
                table.lines().forEach(terminal::line);
            }
        }
        return ExitCode.OK;
    }
}
