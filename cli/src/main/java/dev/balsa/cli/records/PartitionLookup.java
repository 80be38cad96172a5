package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.admin.BalsaAdmin;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Resolves a command's topic and optional partition to a list of partitions. */
final class PartitionLookup {
    private PartitionLookup() {}

    /**
     * Fails immediately if the topic or partition does not exist, whereas a producer would wait a minute for its
     * creation.
     *
     * @param partition null for all
     */
    static List<TopicPartition> find(Map<String, String> options, String topic, @Nullable Integer partition) {
        try (BalsaAdmin admin = new BalsaAdmin(AdminOptions.selectFrom(options))) {
            List<TopicPartition> all = admin.describeTopic(topic).partitions().stream()
                    .map(part -> new TopicPartition(topic, part.partition()))
                    .toList();
            if (partition == null) {
                return all;
            }
            TopicPartition requested = new TopicPartition(topic, Math.max(0, partition));
            if (partition < 0 || !all.contains(requested)) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "topic " + topic + " has no partition " + partition + ", only 0 to " + (all.size() - 1),
                        "balsa topic describe " + topic);
            }
            return List.of(requested);
        }
    }
}
