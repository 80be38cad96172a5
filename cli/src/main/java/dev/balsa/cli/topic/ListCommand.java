package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.TopicListing;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description = "Lists all topics.",
        footer = {"", "Example:", "  balsa topic list"})
final class ListCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        List<TopicListing> topics = admin().listTopics();
        if (terminal.isJson()) {
            terminal.json(topics);
        } else {
            Table table = new Table("TOPIC", "PARTITIONS", "REPLICATION", "ID");
            topics.forEach(
                    topic -> table.row(topic.name(), topic.partitions(), topic.replicationFactor(), topic.topicId()));
            table.lines().forEach(terminal::line);
        }
    }
}
