package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.group.OffsetTargetParser;
import dev.balsa.client.admin.OffsetTarget;
import dev.balsa.client.admin.QueueReset;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reset",
        description = {
            "Moves a queue to another offset, and forgets its unfinished records. Stop its consumers first.",
            "Exits with 1 if any partition fails."
        },
        footer = {
            "",
            "Examples:",
            "  balsa queue reset mailers emails --to latest --dry-run",
            "  balsa queue reset mailers emails --partition 3 --to=-1h --yes"
        })
final class ResetCommand extends AdminCommand {
    private static final String TARGETS =
            "earliest, latest, an offset, a time (2026-01-31T10:00:00Z), or a duration before now (-1h)";

    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(names = "--partition", paramLabel = "N", description = "Only this partition; may be repeated.")
    private List<Integer> partitions = new ArrayList<>();

    @Option(names = "--to", required = true, paramLabel = "TARGET", description = TARGETS + ".")
    private String to = "";

    @Option(names = "--dry-run", description = "Show the new offsets without applying them.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    protected void run() throws IOException {
        OffsetTarget target = OffsetTargetParser.parse(to);
        if (target instanceof OffsetTarget.Current || target instanceof OffsetTarget.ShiftBy) {
            throw new CommandFailure(
                    ExitCode.USAGE, "a queue has no committed offset for '" + to + "' to refer to", "--to " + TARGETS);
        }
        if (!dryRun && !yes) {
            lines(admin().queues().reset(group, topic, partitions, target, true))
                    .forEach(terminal::line);
            terminal.confirm("Apply these offsets to queue " + group + " on " + topic + "?", "--yes");
        }
        List<QueueReset> resets = admin().queues().reset(group, topic, partitions, target, dryRun);
        terminal.result(resets, lines(resets));
        long failed =
                resets.stream().filter(reset -> !reset.problem().isEmpty()).count();
        if (failed > 0) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    failed + " of " + resets.size() + " partitions failed",
                    "again with --partition, once their problem is resolved");
        }
        if (!terminal.isJson()) {
            terminal.line(dryRun ? "nothing was changed" : "done");
        }
    }

    private static List<String> lines(List<QueueReset> resets) {
        Table table = new Table("PARTITION", "START", "NEW", "PROBLEM");
        for (QueueReset reset : resets) {
            boolean isOk = reset.problem().isEmpty();
            table.row(
                    reset.partition(),
                    isOk ? reset.oldStartOffset() : "-",
                    isOk ? reset.newStartOffset() : "-",
                    reset.problem());
        }
        return table.lines();
    }
}
