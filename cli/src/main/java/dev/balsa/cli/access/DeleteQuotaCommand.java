package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        description = "Removes both rates of a principal.",
        footer = {"", "Example:", "  balsa quota delete User:alice"})
final class DeleteQuotaCommand extends AdminCommand {
    @Parameters(
            paramLabel = "User:NAME",
            description = "The principal, or User:* for each principal that has no rate of its own.")
    private String principal = "";

    @Override
    protected void run() throws IOException {
        admin().security().deleteQuota(principal);
        terminal.result(Json.of("deleted", principal), principal + " has no quota of its own");
    }
}
