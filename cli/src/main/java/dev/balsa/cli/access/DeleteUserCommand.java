package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Deletes a user and ends its streams. The ACLs and the quota of its principal remain.",
        footer = {"", "Example:", "  balsa user delete alice"})
final class DeleteUserCommand extends AdminCommand {
    @Parameters(paramLabel = "NAME", description = "The user name, without the prefix User:.")
    private String name = "";

    @Override
    protected void run() throws IOException {
        admin().security().deleteUser(name);
        terminal.result(Json.of("deleted", name), "deleted user " + name);
    }
}
