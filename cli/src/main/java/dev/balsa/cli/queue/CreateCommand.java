package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.admin.QueueAdmin;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        description = {
            "Creates a queue on an existing topic, and sets options for all queues of its group.",
            "An existing queue keeps its position."
        },
        footer = {
            "",
            "Examples:",
            "  balsa queue create mailers emails --from earliest --dead-letter-topic emails-failed",
            "  balsa queue create billing orders --key-order --config share.record.lock.duration.ms=2m"
        })
final class CreateCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--from",
            paramLabel = "earliest|latest",
            description = "The first record (default: the group option share.auto.offset.reset, which is latest).")
    private QueueAdmin.Start from = QueueAdmin.Start.DEFAULT;

    @Option(names = "--key-order", description = "Deliver the records of each key one at a time, in order.")
    private boolean keyOrder;

    @Option(
            names = "--dead-letter-topic",
            paramLabel = "TOPIC",
            description = "An existing topic for records that are rejected or delivered too often.")
    private @Nullable String deadLetterTopic;

    @Option(names = "--config", paramLabel = "KEY=VALUE", description = "A group option; may be repeated.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Override
    protected void run() throws IOException {
        Map<String, String> options = new LinkedHashMap<>(Units.expand(configs));
        if (keyOrder) {
            options.put("share.order", "key");
        }
        if (deadLetterTopic != null) {
            options.put("errors.deadletterqueue.topic.name", deadLetterTopic);
        }
        if (!options.isEmpty()) {
            // The options can determine the start, so they come first, but not for a mistyped topic.
            admin().describeTopic(topic);
            admin().configs().alter(ConfigAdmin.Scope.GROUP, group, options, List.of());
        }
        boolean created = admin().queues().create(group, topic, from);
        String queue = "queue " + group + " on " + topic;
        terminal.result(
                Json.of("group", group, "topic", topic, "created", created),
                created ? "created " + queue : queue + " exists and keeps its position");
    }
}
