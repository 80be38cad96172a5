package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.TopicListing;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        description = "Lists all topics.",
        footer = {"", "Example:", "  balsa topic list"})
final class ListCommand extends AdminCommand {
    @Mixin
    private OutputFormat format = new OutputFormat();

    @Override
    protected void run() throws IOException {
        List<TopicListing> topics = admin().listTopics();
        if (format.isJson()) {
            terminal.json(topics);
        } else {
            Table table = new Table("TOPIC", "PARTITIONS", "REPLICATION", "ID");
            topics.forEach(
                    topic -> table.row(topic.name(), topic.partitions(), topic.replicationFactor(), topic.topicId()));
            table.lines().forEach(terminal::line);
        }
    }
}
