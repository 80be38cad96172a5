package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.OutputFormat;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.TopicDescription;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        description = "Creates a topic and waits up to 10 s for its partitions to elect leaders.",
        footer = {
            "",
            "Examples:",
            "  balsa topic create logs --partitions 6 --replication-factor 3",
            "  balsa topic create logs --config retention.ms=86400000 --config retention.bytes=10GiB"
        })
final class CreateCommand extends AdminCommand {
    @Mixin
    private OutputFormat format = new OutputFormat();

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

    @Override
    protected void run() throws IOException {
        TopicDescription created = admin().createTopic(new NewTopic(topic, partitions, replicationFactor, configs));
        terminal.progress("created " + created.name());
        TopicView.show(created, terminal, format);
    }
}
