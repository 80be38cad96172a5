package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "undrain",
        description = {"Ends a drain, or cancels a decommission that has not completed."},
        footer = {"", "Example:", "  balsa broker undrain 2"})
final class UndrainCommand extends AdminCommand {
    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Override
    protected void run() throws IOException {
        admin().membership().undrain(broker);
        terminal.result(
                Json.of("broker", broker, "drained", false), "broker " + broker + " is active and may lead again");
    }
}
