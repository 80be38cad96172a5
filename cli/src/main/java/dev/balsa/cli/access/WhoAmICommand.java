package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.PrincipalDescription;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "whoami",
        description = "Shows the principal that these credentials log in as.",
        footer = {"", "Example:", "  balsa user whoami"})
final class WhoAmICommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private OutputFormat format = new OutputFormat();

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            PrincipalDescription caller = admin.security().describePrincipal();
            if (format.isJson()) {
                terminal.json(caller);
            } else {
                terminal.line(caller.principal() + (caller.restricted() ? "" : " (not restricted by ACLs)"));
            }
        }
        return ExitCode.OK;
    }
}
