package dev.balsa.cli.access;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.ClientQuota;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description = "Lists the quotas, in bytes per second and broker.",
        footer = {"", "Example:", "  balsa quota list"})
final class ListQuotasCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        List<ClientQuota> quotas = admin().security().listQuotas();
        if (terminal.isJson()) {
            terminal.json(Json.camelCase(quotas));
        } else {
            Table table = new Table("PRINCIPAL", "PRODUCE BYTES/S", "FETCH BYTES/S");
            quotas.forEach(quota -> table.row(
                    quota.principal(), cell(quota.produceBytesPerSecond()), cell(quota.fetchBytesPerSecond())));
            table.lines().forEach(terminal::line);
        }
    }

    private static String cell(OptionalLong rate) {
        return rate.isPresent() ? Long.toString(rate.getAsLong()) : "-";
    }
}
