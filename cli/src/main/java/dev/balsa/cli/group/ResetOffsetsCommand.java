package dev.balsa.cli.group;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetChange;
import dev.balsa.client.admin.OffsetTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset-offsets",
        description = {
            "Resets the committed offsets of a group. The group must have no members.",
            "Without --topic, all of the group's committed offsets are reset."
        },
        footer = {
            "",
            "Examples:",
            "  balsa group reset-offsets billing --to earliest --dry-run",
            "  balsa group reset-offsets billing --topic logs --to 2026-01-31T10:00:00Z --yes",
            "  balsa group reset-offsets billing --topic logs:3 --to=-100 --yes"
        })
final class ResetOffsetsCommand extends AdminCommand {
    @Parameters(paramLabel = "GROUP", description = "Name of the group.")
    private String group = "";

    @Option(
            names = "--topic",
            paramLabel = "TOPIC[:PARTITION]",
            description = "Only this topic or partition; may be repeated.")
    private List<String> topics = List.of();

    @Option(
            names = "--to",
            required = true,
            paramLabel = "TARGET",
            description = "earliest, latest, current, an offset, +N or -N relative to the committed offset, a time "
                    + "(2026-01-31T10:00:00Z), or a duration before now (-1h or PT1H).")
    private String to = "";

    @Option(names = "--dry-run", description = "Show the new offsets without applying them.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        OffsetTarget target = OffsetTargetParser.parse(to);
        List<String> names = new ArrayList<>();
        List<TopicPartition> partitions = new ArrayList<>();
        for (String topic : topics) {
            int colon = topic.lastIndexOf(':');
            if (colon < 0) {
                names.add(topic);
            } else {
                partitions.add(
                        new TopicPartition(topic.substring(0, colon), number(topic, topic.substring(colon + 1))));
            }
        }
        BalsaAdmin admin = admin();
        if (!dryRun && !yes) {
            show(admin.groups().resetOffsets(group, names, partitions, target, true), /* asJson= */ false);
            terminal.confirm("Apply these offsets to group " + group + "?", "--yes");
        }
        List<OffsetChange> changes = admin.groups().resetOffsets(group, names, partitions, target, dryRun);
        show(changes, terminal.isJson());
        long failed =
                changes.stream().filter(change -> !change.problem().isEmpty()).count();
        if (failed > 0) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    failed + " of " + changes.size() + " partitions failed",
                    "again with --topic TOPIC:NUMBER, once their problem is resolved");
        }
        if (!terminal.isJson()) {
            terminal.line(dryRun ? "nothing was changed" : "done");
        }
    }

    private static int number(String topic, String text) {
        try {
            return Integer.parseInt(text);
        } catch (NumberFormatException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + topic + "' is not a valid partition",
                    "--topic TOPIC or --topic TOPIC:NUMBER");
        }
    }

    private void show(List<OffsetChange> changes, boolean asJson) {
        if (asJson) {
            terminal.json(changes.stream()
                    .map(change -> Json.object(Json.fields(change.partition()), change))
                    .toList());
            return;
        }
        Table table = new Table("PARTITION", "COMMITTED", "NEW", "START", "END", "PROBLEM");
        changes.forEach(change -> table.row(
                change.partition(),
                change.oldOffset().isPresent() ? change.oldOffset().getAsLong() : "-",
                change.problem().isEmpty() ? change.newOffset() : "-",
                change.logStartOffset(),
                change.highWatermark(),
                change.problem()));
        table.lines().forEach(terminal::line);
    }
}
