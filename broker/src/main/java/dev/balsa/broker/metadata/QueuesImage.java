package dev.balsa.broker.metadata;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** All queues of the cluster. Immutable. */
public final class QueuesImage {
    static final QueuesImage EMPTY = new QueuesImage(new TreeMap<>());

    private final NavigableMap<Long, QueueImage> byId;
    private final Map<String, Map<UUID, QueueImage>> byGroup = new HashMap<>();
    private final Map<UUID, List<QueueImage>> byTopic = new HashMap<>();

    /** Takes ownership of the map. */
    QueuesImage(NavigableMap<Long, QueueImage> byId) {
        this.byId = Collections.unmodifiableNavigableMap(byId);
        for (QueueImage queue : byId.values()) {
            byGroup.computeIfAbsent(queue.group(), _ -> new TreeMap<>()).put(queue.topicId(), queue);
            byTopic.computeIfAbsent(queue.topicId(), _ -> new ArrayList<>()).add(queue);
        }
    }

    public NavigableMap<Long, QueueImage> byId() {
        return byId;
    }

    /** Ordered by id. */
    public Collection<QueueImage> all() {
        return byId.values();
    }

    public @Nullable QueueImage get(long id) {
        return byId.get(id);
    }

    public @Nullable QueueImage get(String group, UUID topicId) {
        return byGroup.getOrDefault(group, Map.of()).get(topicId);
    }

    /** Ordered by topic id. */
    public List<QueueImage> ofGroup(String group) {
        return List.copyOf(byGroup.getOrDefault(group, Map.of()).values());
    }

    /** Ordered by id. */
    public List<QueueImage> ofTopic(UUID topicId) {
        return Collections.unmodifiableList(byTopic.getOrDefault(topicId, List.of()));
    }

    public boolean hasGroup(String group) {
        return byGroup.containsKey(group);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof QueuesImage queues && byId.equals(queues.byId);
    }

    @Override
    public int hashCode() {
        return byId.hashCode();
    }

    @Override
    public String toString() {
        return all().toString();
    }
}
