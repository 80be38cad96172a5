package dev.balsa.broker.queue.leader;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Looks up queues in this broker's metadata. Called on event loops, once per round. */
public interface QueuePolicies {
    QueuePolicies NONE = (_, _) -> List.of();

    /** Returns the queues of a topic, in a deterministic order. */
    List<QueuePolicy> of(UUID topicId, int partition);

    /** Returns null unless the queue exists and belongs to this topic. */
    default @Nullable QueuePolicy find(UUID topicId, int partition, long queueId) {
        return of(topicId, partition).stream()
                .filter(policy -> policy.queueId() == queueId)
                .findFirst()
                .orElse(null);
    }
}
