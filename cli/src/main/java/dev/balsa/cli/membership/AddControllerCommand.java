package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "add",
        description = {"Makes a running broker a controller. It votes once it has caught up."},
        footer = {"", "Example:", "  balsa controller add 4"})
final class AddControllerCommand extends AdminCommand {
    @Mixin
    private ControllerChange change = new ControllerChange();

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        admin.membership().addController(broker);
        change.await(admin, terminal);
    }
}
