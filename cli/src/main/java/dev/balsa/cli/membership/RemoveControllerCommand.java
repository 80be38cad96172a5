package dev.balsa.cli.membership;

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
        name = "remove",
        description = {"Removes a running or dead broker from the controllers. It keeps its partitions."},
        footer = {"", "Example:", "  balsa controller remove 1"})
final class RemoveControllerCommand implements Callable<Integer> {

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private ControllerChange change = new ControllerChange();

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            admin.membership().removeController(broker);
            change.await(admin, terminal);
        }
        return ExitCode.OK;
    }
}
