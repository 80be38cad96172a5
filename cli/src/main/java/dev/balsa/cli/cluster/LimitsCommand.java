package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.BrokerDescription;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;

@Command(
        name = "limits",
        description =
                "Shows how much of each limited resource the live brokers use, who holds the most, and the remedy for those that run out.",
        footer = {"", "Example:", "  balsa cluster limits"})
final class LimitsCommand extends AdminCommand {
    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

    private record Use(int broker, BrokerDescription.Limit limit) {}

    @Override
    protected void run() throws IOException {
        List<BrokerDescription> brokers = admin().describeCluster().brokers();
        brokers.stream()
                .filter(broker -> !broker.alive())
                .forEach(broker -> terminal.progress("Broker " + broker.id() + " did not respond and is not listed."));
        List<Use> uses = brokers.stream()
                .flatMap(broker -> broker.limits().stream().map(limit -> new Use(broker.id(), limit)))
                .toList();
        if (terminal.isJson()) {
            terminal.json(uses.stream()
                    .map(use -> Json.object(Map.of("broker", use.broker()), use.limit()))
                    .toList());
        } else {
            show(uses);
        }
    }

    private void show(List<Use> uses) {
        Table table = new Table(
                "BROKER", "LIMIT", "USED", "MAXIMUM", "USE", "REJECTIONS", "EVICTIONS", "STATE", "LARGEST HOLDER");
        Set<String> remedies = new LinkedHashSet<>();
        for (Use use : uses) {
            BrokerDescription.Limit limit = use.limit();
            table.row(
                    use.broker(),
                    limit.name(),
                    amount(limit.used(), limit.unit()),
                    amount(limit.max(), limit.unit()),
                    (int) (100.0 * limit.used() / Math.max(1, limit.max())) + " %",
                    limit.rejections(),
                    limit.evictions(),
                    limit.level().toLowerCase(Locale.ROOT),
                    limit.holder().isEmpty() ? "-" : limit.holder() + ": " + amount(limit.holderUsed(), limit.unit()));
            if (!limit.level().equals("OK")) {
                remedies.add(limit.name() + ": " + limit.remedy());
            }
        }
        table.lines().forEach(terminal::line);
        remedies.forEach(terminal::line);
    }

    private static String amount(long value, String unit) {
        if (!unit.equals("BYTES")) {
            return Long.toString(value);
        }
        int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(Math.max(1, value))) / 10;
        return String.format(
                Locale.ROOT, power == 0 ? "%.0f %s" : "%.1f %s", value / Math.pow(1024, power), UNITS.get(power));
    }
}
