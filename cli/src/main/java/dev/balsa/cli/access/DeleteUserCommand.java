package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Deletes a user and ends its streams. The ACLs and the quota of its principal remain.",
        footer = {"", "Example:", "  balsa user delete alice"})
final class DeleteUserCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(paramLabel = "NAME", description = "The user name, without the prefix User:.")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            admin.security().deleteUser(name);
            terminal.line("deleted user " + name);
        }
        return ExitCode.OK;
    }
}
