package dev.balsa.cli.group;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.BalsaException;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupLag;
import dev.balsa.client.admin.OffsetSpec;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "lag",
        description = {
            "Shows a group's current lag in records and in seconds, as computed by the brokers.",
            "The lag in seconds is the age of the oldest unconsumed record."
        },
        footer = {"", "Example:", "  balsa group lag billing"})
final class LagCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group.")
    private String group = "";

    @Option(names = "--topic", paramLabel = "TOPIC", description = "Only this topic; may be repeated.")
    private List<String> topics = List.of();

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        GroupLag lag = admin.groups().lag(group, topics);
        Map<TopicPartition, Long> stable = openTransactions(admin, lag);
        if (terminal.isJson()) {
            terminal.json(document(lag, stable));
        } else {
            show(lag);
            stable.forEach((partition, offset) -> terminal.line(partition + ": read_committed consumers wait at offset "
                    + offset + " for an open transaction; see balsa transaction list"));
        }
    }

    /** Returns the last stable offsets of the lagging partitions in which a transaction is open. */
    private Map<TopicPartition, Long> openTransactions(BalsaAdmin admin, GroupLag lag) {
        Map<TopicPartition, Long> stable = new LinkedHashMap<>();
        try {
            for (GroupLag.Partition one : lag.partitions()) {
                if (one.problem().isEmpty() && one.lagRecords() > 0) {
                    long offset =
                            admin.listOffset(one.partition(), new OffsetSpec.Latest(), IsolationLevel.READ_COMMITTED);
                    if (offset < one.highWatermark()) {
                        stable.put(one.partition(), offset);
                    }
                }
            }
        } catch (BalsaException e) {
            terminal.progress("warning: failed to check for open transactions: " + e.getMessage());
        }
        return stable;
    }

    private void show(GroupLag lag) {
        Table table = new Table("PARTITION", "COMMITTED", "END", "LAG", "SECONDS", "MEMBER", "CLIENT");
        for (GroupLag.Partition one : lag.partitions()) {
            boolean isKnown = one.problem().isEmpty();
            table.row(
                    one.partition(),
                    one.committedOffset().isPresent() ? one.committedOffset().getAsLong() : "-",
                    isKnown ? one.highWatermark() : "?",
                    isKnown ? one.lagRecords() : "?",
                    isKnown ? seconds(one.lagMs()) : "?",
                    GroupView.orDash(one.memberId()),
                    GroupView.orDash(one.clientId()));
        }
        table.lines().forEach(terminal::line);
        terminal.line("total " + lag.lagRecords() + " records, oldest unread "
                + seconds(lag.lagMs()) + " s"
                + (lag.uncounted() == 0 ? "" : "; " + lag.uncounted() + " partitions not counted"));
        for (GroupLag.Partition one : lag.partitions()) {
            if (!one.problem().isEmpty()) {
                terminal.line(one.partition() + ": " + one.problem());
            }
        }
    }

    private static String seconds(long ms) {
        return String.format(Locale.ROOT, "%.1f", ms / 1_000.0);
    }

    private static JsonObject document(GroupLag lag, Map<TopicPartition, Long> stable) {
        JsonArray partitions = new JsonArray();
        for (GroupLag.Partition one : lag.partitions()) {
            JsonObject row = Json.object(Json.fields(one.partition()), one);
            if (stable.containsKey(one.partition())) {
                row.addProperty("last_stable_offset", stable.get(one.partition()));
            }
            partitions.add(row);
        }
        JsonObject document = Json.object(lag);
        document.add("uncounted_partitions", document.remove("uncounted"));
        document.add("partitions", partitions);
        return document;
    }
}
