package dev.balsa.cli.topic;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ReplicationDescription;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Shows a topic's options and each partition's leader, in-sync replicas and offsets.",
        footer = {"", "Example:", "  balsa topic describe logs"})
final class DescribeCommand extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        // In this order: the first call waits until its broker has the newest metadata of all reachable brokers.
        List<ReplicationDescription> replication = admin.describeReplication(topic);
        TopicView.show(admin.describeTopicFromAnyBroker(topic), replication, admin.describeMirror(topic), terminal);
    }
}
