package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.Disconnection;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "disconnect",
        description = {
            "Closes the connections and ends the calls of a principal or an address on all brokers.",
            "A proxy's connection is closed if its latest call matches, which also ends the calls of its other users.",
            "The clients may connect again. To keep them out, first delete the user or stop issuing its tokens."
        },
        footer = {"", "Example:", "  balsa cluster disconnect --principal User:shop"})
final class DisconnectCommand extends AdminCommand {
    @Option(names = "--principal", paramLabel = "User:NAME", description = "Only the clients of this principal.")
    private String principal = "";

    @Option(
            names = "--address",
            paramLabel = "IP",
            description = "Only the clients at this address, including those that have not logged in.")
    private String address = "";

    @Override
    protected void run() throws IOException {
        Disconnection result = admin().security().closeConnections(principal, address);
        terminal.result(
                result,
                List.of(
                        result.connections() + result.calls() == 0
                                ? "No such client is connected; `balsa cluster clients` lists them."
                                : "Closed " + result.connections() + " connections and ended " + result.calls()
                                        + " calls."));
        if (!result.missingBrokers().isEmpty()) {
            throw new IOException("brokers " + result.missingBrokers()
                    + " did not respond, so the clients may still be connected to them; repeat the command");
        }
    }
}
