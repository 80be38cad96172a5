package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.assign.AssignmentInput.Topic;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.metadata.LogTruncation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A mutable topic catalog for tests. */
final class FixedTopics implements TopicCatalog {
    private final SortedMap<String, Topic> topics = new TreeMap<>();
    private final List<LogTruncation> truncations = new ArrayList<>();
    private long version = 1;
    private long lastId;
    private int fencedDirectories;

    FixedTopics with(String name, int partitions) {
        Topic known = topics.get(name);
        topics.put(name, new Topic(name, known == null ? new UUID(7, ++lastId) : known.id(), partitions));
        version++;
        return this;
    }

    void remove(String name) {
        topics.remove(name);
        version++;
    }

    void fenceDirectory() {
        fencedDirectories++;
    }

    /** Recovers every partition. */
    void truncate(int term, long endOffset) {
        truncations.add(new LogTruncation(term, endOffset));
        version++;
    }

    @Override
    public List<LogTruncation> truncations(PartitionKey partition) {
        return truncations;
    }

    UUID id(String name) {
        return topics.get(name).id();
    }

    @Override
    public MetadataVersion version() {
        return new MetadataVersion(fencedDirectories, version);
    }

    @Override
    public @Nullable Topic byName(String name) {
        return topics.get(name);
    }

    @Override
    public @Nullable Topic byId(UUID id) {
        return topics.values().stream()
                .filter(topic -> topic.id().equals(id))
                .findFirst()
                .orElse(null);
    }

    @Override
    public Collection<Topic> all() {
        return topics.values();
    }
}
