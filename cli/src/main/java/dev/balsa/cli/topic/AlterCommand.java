package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.cli.membership.Moves;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.TopicDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "alter",
        description = "Atomically sets or resets topic options, or changes the replication factor.",
        footer = {
            "",
            "Examples:",
            "  balsa topic alter logs --config retention.ms=1d --config segment.bytes=64MiB",
            "  balsa topic alter logs --delete-config retention.ms",
            "  balsa topic alter logs --replication-factor 5 --throttle 50MiB"
        })
final class AlterCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description =
                    "An option to set: retention.ms, retention.bytes, segment.bytes or segment.ms; may be repeated.")
    private Map<String, String> configs = Map.of();

    @Option(
            names = "--delete-config",
            paramLabel = "KEY",
            description = "An option to reset to its default; may be repeated.")
    private List<String> deleted = List.of();

    @Option(
            names = {"-r", "--replication-factor"},
            paramLabel = "N",
            description =
                    "Add or remove replicas of all partitions while they stay online. Also works for internal topics.")
    private @Nullable Integer replicationFactor;

    @Mixin
    private Moves moves = new Moves();

    @Override
    protected void run() throws IOException {
        if (replicationFactor != null) {
            resize(replicationFactor);
            return;
        }
        if (moves.isRequested()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--dry-run and --throttle apply to --replication-factor only",
                    "the same command without them");
        }
        if (configs.isEmpty() && deleted.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "no changes specified",
                    "--config KEY=VALUE, --delete-config KEY or --replication-factor N");
        }
        Map<String, String> values = Units.expand(configs);
        TopicDescription altered = admin().alterTopic(topic, values, deleted);
        List<String> lines = new ArrayList<>();
        values.forEach((name, value) -> lines.add("set " + name + "=" + value + Units.comment(name, value)));
        deleted.forEach(name -> lines.add("reset " + name));
        TopicView.showChange(altered, lines, terminal);
    }

    private void resize(int factor) throws IOException {
        if (!configs.isEmpty() || !deleted.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "options and the replication factor cannot change together", "two commands");
        }
        if (factor == 1 || factor == 2) {
            terminal.progress("warning: with replication factor " + factor + ", the loss of one broker stops writes");
        }
        BalsaAdmin admin = admin();
        if (moves.run(
                admin,
                terminal,
                options -> admin.membership().changeReplicationFactor(topic, factor, options),
                status -> !status.replicationFactors().containsKey(topic))) {
            TopicDescription changed = admin.describeTopic(topic);
            if (changed.partitions().stream()
                    .anyMatch(partition -> partition.replicas().size() != factor)) {
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "the change was cancelled or replaced by another",
                        "balsa topic describe " + topic);
            }
            TopicView.showSize("altered", changed, terminal);
        }
    }
}
