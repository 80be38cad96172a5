package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.TopicDescription;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        description = "Creates a topic and waits up to 10 s for its partitions to elect leaders.",
        footer = {
            "",
            "Examples:",
            "  balsa topic create logs --partitions 6 --replication-factor 3",
            "  balsa topic create logs --config retention.ms=1d --config retention.bytes=10GiB"
        })
final class CreateCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N",
            description = "Number of partitions (default: the cluster's).")
    private int partitions;

    @Option(
            names = {"-r", "--replication-factor"},
            paramLabel = "N",
            description = "Replicas of each partition (default: 3, or the number of brokers if that is lower).")
    private int replicationFactor;

    @Option(
            names = "--config",
            paramLabel = "KEY=VALUE",
            description =
                    "An option of the topic: retention.ms, retention.bytes, segment.bytes or segment.ms; may be repeated.")
    private Map<String, String> configs = Map.of();

    @Option(
            names = "--replica-assignment",
            split = ",",
            paramLabel = "BROKER:BROKER",
            description = "The brokers of each partition, such as 1:2:3,2:3:4, instead of -p and -r.")
    private List<String> assignment = List.of();

    private static List<Integer> brokers(String partition) {
        if (!partition.matches("\\d{1,9}(:\\d{1,9})*")) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--replica-assignment is malformed", "list broker ids as in 1:2:3,2:3:4");
        }
        return Stream.of(partition.split(":", -1)).map(Integer::valueOf).toList();
    }

    @Override
    protected void run() throws IOException {
        TopicDescription created = admin().createTopic(new NewTopic(
                topic,
                partitions,
                replicationFactor,
                Units.expand(configs),
                assignment.stream().map(CreateCommand::brokers).toList()));
        TopicView.showSize("created", created, terminal);
    }
}
