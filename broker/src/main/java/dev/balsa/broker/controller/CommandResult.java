package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.security.access.SecurityEntry;
import java.util.List;
import java.util.Set;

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

    /** @param count the number of queues that were created or deleted */
    record QueuesChanged(int count) implements CommandResult {}

    record ReplicasReported() implements CommandResult {}

    record ClusterChanged() implements CommandResult {}

    /** @param entries those that were added, replaced or removed */
    record SecurityChanged(List<SecurityEntry> entries) implements CommandResult {}

    /**
     * @param image includes the change, even if it was only validated
     * @param controllers ids of the intended voters of the metadata log
     * @param alive ids of the registered brokers that send heartbeats
     */
    record MembershipChanged(MetadataImage image, List<Integer> controllers, Set<Integer> alive)
            implements CommandResult {

        /**
         * Plans all remaining moves, those in progress first. Takes long in a large cluster, so call it off the event
         * loop.
         */
        public List<PartitionMove> remainingMoves() {
            return MoveScheduler.remaining(image, alive::contains);
        }
    }
}
