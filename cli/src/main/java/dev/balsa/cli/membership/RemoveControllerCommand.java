package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        description = {"Removes a running or dead broker from the controllers. It keeps its partitions."},
        footer = {"", "Example:", "  balsa controller remove 1"})
final class RemoveControllerCommand extends AdminCommand {
    @Mixin
    private ControllerChange change = new ControllerChange();

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        admin.membership().removeController(broker);
        change.await(admin, terminal);
    }
}
