package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Finds the topics that an active group has offsets for but no longer subscribes to (KIP-211). A topic must stay
 * unsubscribed for a grace period, so that the old offsets of an idle topic survive a restart of its only subscriber.
 * A new leader starts that period again. Event loop only.
 */
final class AbandonedTopics {
    private static final long MAX_GRACE_MS = TimeUnit.DAYS.toMillis(1);

    private final long retentionMs;

    /** By group and topic id, the log time at which the topic was first found unsubscribed. */
    private final Map<String, Map<UUID, Long>> sinceMs = new HashMap<>();

    AbandonedTopics(long retentionMs) {
        this.retentionMs = retentionMs;
    }

    /** Notices subscriptions that begin and end between two scans. */
    void onApplied(GroupRecord record) {
        if (record instanceof GroupRecord.AssignmentMade made && sinceMs.containsKey(made.group())) {
            sinceMs.get(made.group()).keySet().removeAll(made.topics().keySet());
        }
    }

    /** Scans all offsets and returns a request for each group that has expired ones. */
    List<GroupRequest> expired(GroupsState state, long logTimeMs) {
        Map<String, Map<UUID, Long>> previous = new HashMap<>(sinceMs);
        sinceMs.clear();
        List<GroupRequest> requests = new ArrayList<>();
        for (Group group : state.groups().resident()) {
            if (!group.members().isEmpty()) {
                Set<UUID> topics = scan(group, previous.getOrDefault(group.name(), Map.of()), logTimeMs);
                if (!topics.isEmpty()) {
                    requests.add(new GroupRequest.ExpireTopics(group.name(), topics, logTimeMs));
                }
            }
        }
        return requests;
    }

    private Set<UUID> scan(Group group, Map<UUID, Long> previous, long logTimeMs) {
        Set<UUID> expired = new TreeSet<>();
        group.offsets().forEach((partition, offset) -> {
            UUID topic = partition.topicId();
            if (!group.topics().containsKey(topic)) {
                long since = previous.getOrDefault(topic, logTimeMs);
                sinceMs.computeIfAbsent(group.name(), _ -> new HashMap<>()).put(topic, since);
                if (since + Math.min(retentionMs, MAX_GRACE_MS) <= logTimeMs
                        && offset.committedAtMs() + retentionMs <= logTimeMs) {
                    expired.add(topic);
                }
            }
        });
        return expired;
    }
}
