package dev.balsa.cli.access;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClientQuota;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        description = "Lists the quotas, in bytes per second and broker.",
        footer = {"", "Example:", "  balsa quota list"})
final class ListQuotasCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private OutputFormat format = new OutputFormat();

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            List<ClientQuota> quotas = admin.security().listQuotas();
            if (format.isJson()) {
                terminal.json(quotas.stream().map(ListQuotasCommand::document).toList());
            } else {
                Table table = new Table("PRINCIPAL", "PRODUCE BYTES/S", "FETCH BYTES/S");
                quotas.forEach(quota -> table.row(
                        quota.principal(), cell(quota.produceBytesPerSecond()), cell(quota.fetchBytesPerSecond())));
                table.lines().forEach(terminal::line);
            }
        }
        return ExitCode.OK;
    }

    private static Map<String, Object> document(ClientQuota quota) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("principal", quota.principal());
        quota.produceBytesPerSecond().ifPresent(rate -> document.put("produceBytesPerSecond", rate));
        quota.fetchBytesPerSecond().ifPresent(rate -> document.put("fetchBytesPerSecond", rate));
        return document;
    }

    private static String cell(OptionalLong rate) {
        return rate.isPresent() ? Long.toString(rate.getAsLong()) : "-";
    }
}
