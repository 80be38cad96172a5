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
        name = "undrain",
        description = {"Ends a drain, or cancels a decommission that has not completed."},
        footer = {"", "Example:", "  balsa broker undrain 2"})
final class UndrainCommand implements Callable<Integer> {

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            admin.membership().undrain(broker);
            terminal.line("broker " + broker + " is active and may lead again");
        }
        return ExitCode.OK;
    }
}
