package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.Collection;

/**
 * Receives assignment changes. Callbacks run on the application thread inside {@code poll}, {@code unsubscribe} and
 * {@code close}, which propagate their exceptions. They may commit and seek, but not poll. Rebalancing is incremental:
 * only partitions that change owner are passed. A {@code wakeup} does not abort calls made by a callback; {@code poll}
 * throws once the callback has returned.
 */
public interface ConsumerRebalanceListener {
    /**
     * Called before partitions are released. They return no more records, and no other member receives them until this
     * returns.
     */
    void onPartitionsRevoked(Collection<TopicPartition> partitions);

    /**
     * Called with newly assigned partitions, which may be none. Use {@code seek} to override the start position. If it
     * throws, the partitions return no records, and the next {@code poll} calls it again.
     */
    void onPartitionsAssigned(Collection<TopicPartition> partitions);

    /**
     * Called for partitions that another member may already own, so their offsets cannot be committed. Defaults to
     * {@link #onPartitionsRevoked}.
     */
    default void onPartitionsLost(Collection<TopicPartition> partitions) {
        onPartitionsRevoked(partitions);
    }
}
