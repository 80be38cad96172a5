package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import java.util.List;

/** The result of a successful controller command. */
public sealed interface CommandResult {
    record BrokerRegistered() implements CommandResult {}

    /** @param warnings to be shown to the user */
    record TopicChanged(TopicImage topic, List<String> warnings) implements CommandResult {
        public TopicChanged {
            warnings = List.copyOf(warnings);
        }
    }

    record TopicDeleted() implements CommandResult {}

    record ProducerIds(long firstProducerId, int count) implements CommandResult {}

    /** @param partition includes the new target assignment */
    record ReassignmentAccepted(PartitionImage partition) implements CommandResult {}

    record ReplicasReported() implements CommandResult {}

    record ClusterChanged() implements CommandResult {}
}
