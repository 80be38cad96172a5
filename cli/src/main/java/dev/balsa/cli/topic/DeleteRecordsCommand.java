package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.PartitionDescription;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete-records",
        description = "Permanently deletes the records before an offset. Disk space is reclaimed in whole segments.",
        footer = {
            "",
            "Examples:",
            "  balsa topic delete-records logs --partition 0 --before 1000",
            "  balsa topic delete-records logs --before latest --yes"
        })
final class DeleteRecordsCommand extends AdminCommand {
    private static final String LATEST = "latest";

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "Partition number; may be repeated. Defaults to all with --before latest.")
    private List<Integer> partitions = List.of();

    @Option(
            names = "--before",
            required = true,
            paramLabel = "OFFSET",
            description = "The first offset to keep, or latest (or -1) for the end of each partition.")
    private String before = "";

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        long beforeOffset = offset(before);
        if (partitions.isEmpty() && beforeOffset != -1) {
            throw new CommandFailure(
                    ExitCode.USAGE, "a numeric --before requires --partition", "--partition N, or --before latest");
        }
        BalsaAdmin admin = admin();
        List<Integer> chosen = partitions.isEmpty()
                ? admin.describeTopic(topic).partitions().stream()
                        .map(PartitionDescription::partition)
                        .toList()
                : partitions;
        if (!yes) {
            terminal.confirm(
                    "Delete the records of " + topic + ", partitions " + chosen + ", before " + before + "?", "--yes");
        }
        Map<Integer, Long> starts = new TreeMap<>();
        for (int partition : chosen) {
            starts.put(partition, admin.deleteRecords(new TopicPartition(topic, partition), beforeOffset));
        }
        show(starts);
    }

    private void show(Map<Integer, Long> starts) {
        if (terminal.isJson()) {
            terminal.json(starts.entrySet().stream()
                    .map(start -> Map.of("partition", start.getKey(), "log_start_offset", start.getValue()))
                    .toList());
            return;
        }
        Table table = new Table("PARTITION", "OLDEST OFFSET");
        starts.forEach(table::row);
        table.lines().forEach(terminal::line);
    }

    private static long offset(String text) {
        if (text.equals(LATEST)) {
            return -1;
        }
        try {
            long offset = Long.parseLong(text);
            if (offset >= -1) {
                return offset;
            }
        } catch (NumberFormatException e) {
            // Reported below, like a negative number.
        }
        throw new CommandFailure(ExitCode.USAGE, "'" + text + "' is not a valid offset", "a number, or latest");
    }
}
