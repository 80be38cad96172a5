package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.common.config.ConfigKey;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An immutable view of all non-internal topics, and of the other metadata that groups depend on. */
public interface TopicCatalog {
    record Topic(String name, UUID id, int partitions) {}

    /** Returns a lower bound on the metadata that this view reflects. */
    MetadataVersion version();

    @Nullable
    Topic byName(String name);

    @Nullable
    Topic byId(UUID id);

    /** Ordered by name. */
    Collection<Topic> all();

    /** Returns the forced recoveries of a partition; empty if it does not exist. */
    List<LogTruncation> truncations(PartitionKey partition);

    /** Returns the offset at which the group resumes, or null if it has none. */
    default @Nullable CommittedOffset committed(@Nullable Group group, PartitionKey partition) {
        CommittedOffset stored = group == null ? null : group.offsets().get(partition);
        return stored == null ? null : stored.limitedBy(truncations(partition));
    }

    /** The time from which the retention of an offset counts. In a mirror topic, it starts with the promotion. */
    default long retainedSinceMs(PartitionKey partition, CommittedOffset offset) {
        return offset.committedAtMs();
    }

    /** Whether the topic exists, and is being restored from a backup. */
    default boolean isRestoring(UUID topicId) {
        return false;
    }

    /** Whether the name is that of a share group in the cluster metadata. */
    default boolean isShareGroup(String group) {
        return false;
    }

    /** Whether the ACLs let the subscriber describe the topic. */
    default boolean isVisible(Topic topic, Subscription.Viewer viewer) {
        return false;
    }

    /** Returns the run-time value of a group's numeric option, or else that of all brokers. */
    default OptionalInt groupOption(String group, ConfigKey<?> option) {
        return OptionalInt.empty();
    }
}
