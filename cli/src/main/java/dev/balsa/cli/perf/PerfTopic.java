package dev.balsa.cli.perf;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.TopicDescription;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The benchmark topic, created if it does not exist. */
final class PerfTopic {
    @Parameters(paramLabel = "TOPIC", description = "Name of the topic; created if it does not exist.")
    private String name = "";

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "6",
            description = "Number of partitions if the topic is created (default: ${DEFAULT-VALUE}).")
    private int partitions = 6;

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            defaultValue = "3",
            description = "Replication factor if the topic is created (default: ${DEFAULT-VALUE}).")
    private int replicationFactor = 3;

    String name() {
        return name;
    }

    /** Creates the topic if necessary and returns its partitions. */
    List<TopicPartition> ensure(Map<String, String> options) {
        try (BalsaAdmin admin = new BalsaAdmin(AdminOptions.selectFrom(options))) {
            return describe(admin).partitions().stream()
                    .map(partition -> new TopicPartition(name, partition.partition()))
                    .toList();
        }
    }

    private TopicDescription describe(BalsaAdmin admin) {
        try {
            return admin.describeTopic(name);
        } catch (BalsaException e) {
            if (e.errorReason().orElse(null) != ErrorReason.UNKNOWN_TOPIC) {
                throw e;
            }
            admin.createTopic(new NewTopic(name, partitions, replicationFactor));
            return admin.describeTopic(name);
        }
    }
}
