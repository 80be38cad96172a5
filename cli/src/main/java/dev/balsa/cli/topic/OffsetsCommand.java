package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.PartitionDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "offsets",
        description = {
            "Shows the oldest and next offset of each partition, and optionally the offset for a timestamp.",
            "While a transaction is open, also shows the last stable offset, at which read_committed consumers wait."
        },
        footer = {"", "Examples:", "  balsa topic offsets logs", "  balsa topic offsets logs --at 2026-03-01T00:00:00Z"
        })
final class OffsetsCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "Also show the offset of the first record at or after this time.")
    private @Nullable Instant at;

    /** @param atTime empty without {@code --at}; -1 if there is no such record */
    private record Row(int partition, long earliest, long latest, long lastStable, OptionalLong atTime) {}

    @Override
    protected void run() throws IOException {
        List<Row> rows = new ArrayList<>();
        BalsaAdmin admin = admin();
        for (PartitionDescription description : admin.describeTopic(topic).partitions()) {
            rows.add(row(admin, new TopicPartition(topic, description.partition())));
        }
        if (terminal.isJson()) {
            terminal.json(rows);
        } else {
            table(rows).lines().forEach(terminal::line);
        }
    }

    private Table table(List<Row> rows) {
        Map<String, Function<Row, Object>> columns = new LinkedHashMap<>();
        columns.put("PARTITION", Row::partition);
        columns.put("OLDEST", Row::earliest);
        columns.put("NEXT", Row::latest);
        if (rows.stream().anyMatch(row -> row.lastStable() < row.latest())) {
            columns.put("LAST STABLE", Row::lastStable);
        }
        if (at != null) {
            columns.put(
                    "AT TIME",
                    row -> row.atTime().orElseThrow() < 0
                            ? "none"
                            : row.atTime().orElseThrow());
        }
        Table table = new Table(columns.keySet().toArray(String[]::new));
        rows.forEach(row -> table.row(
                columns.values().stream().map(column -> column.apply(row)).toArray()));
        return table;
    }

    private Row row(BalsaAdmin admin, TopicPartition partition) {
        Instant time = at;
        long earliest = admin.listOffset(partition, new OffsetSpec.Earliest());
        long latest = admin.listOffset(partition, new OffsetSpec.Latest());
        return new Row(
                partition.partition(),
                earliest,
                latest,
                // Read last, so that it is lower only because of an open transaction.
                Math.min(latest, admin.listOffset(partition, new OffsetSpec.Latest(), IsolationLevel.READ_COMMITTED)),
                time == null
                        ? OptionalLong.empty()
                        : OptionalLong.of(admin.listOffset(partition, new OffsetSpec.Timestamp(time.toEpochMilli()))));
    }
}
