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
        description = "Removes both rates of a principal.",
        footer = {"", "Example:", "  balsa quota delete User:alice"})
final class DeleteQuotaCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(
            paramLabel = "User:NAME",
            description = "The principal, or User:* for each principal that has no rate of its own.")
    private String principal = "";

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            admin.security().deleteQuota(principal);
            terminal.line(principal + " has no quota of its own");
        }
        return ExitCode.OK;
    }
}
