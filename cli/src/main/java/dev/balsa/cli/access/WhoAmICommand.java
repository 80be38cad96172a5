package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.PrincipalDescription;
import java.io.IOException;
import picocli.CommandLine.Command;

@Command(
        name = "whoami",
        description = "Shows the principal that these credentials log in as.",
        footer = {"", "Example:", "  balsa user whoami"})
final class WhoAmICommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        PrincipalDescription caller = admin().security().describePrincipal();
        if (terminal.isJson()) {
            terminal.json(caller);
        } else {
            terminal.line(caller.principal() + (caller.restricted() ? "" : " (not restricted by ACLs)"));
        }
    }
}
