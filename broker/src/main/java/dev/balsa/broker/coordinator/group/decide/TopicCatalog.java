package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.Subscription;
import java.util.Collection;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An immutable view of all non-internal topics. */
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

    /** Whether the ACLs let the subscriber describe the topic. */
    default boolean isVisible(Topic topic, Subscription.Viewer viewer) {
        return false;
    }
}
