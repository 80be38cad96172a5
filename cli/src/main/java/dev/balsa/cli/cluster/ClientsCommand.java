package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.ClientListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "clients",
        description = "Lists the clients that have used each listener since the brokers started.",
        footer = {"", "Example:", "  balsa cluster clients --listener KAFKA"})
final class ClientsCommand extends AdminCommand {
    @Option(names = "--listener", paramLabel = "NAME", description = "Only the clients of this listener.")
    private String listener = "";

    @Override
    protected void run() throws IOException {
        ClientListing listing = admin().security().listClients(listener);
        Table table = new Table("LISTENER", "ADDRESS", "PRINCIPAL", "CLIENT ID", "CONNECTIONS", "LAST SEEN");
        for (ClientListing.Client client : listing.clients()) {
            table.row(
                    client.listener(),
                    client.host(),
                    client.principal(),
                    client.clientId().isEmpty() ? "-" : client.clientId(),
                    client.connections(),
                    client.connections() > 0 ? "now" : client.idleMs() / 1_000 + " s ago");
        }
        List<String> lines = new ArrayList<>(table.lines());
        if (listing.truncated()) {
            lines.add("There are more clients; these were seen most recently.");
        }
        if (!listing.missingBrokers().isEmpty()) {
            lines.add("The clients of brokers " + listing.missingBrokers() + " are missing: they did not respond.");
        }
        terminal.result(listing, lines);
    }
}
