package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A position is outside the log's range, or belongs to a deleted topic of the same name, and {@code auto.offset.reset}
 * is {@code none}. Seek to continue.
 */
public final class OffsetOutOfRangeException extends InvalidOffsetException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Exceptions of this library are not serialised.
    private final Map<TopicPartition, Long> offsets;

    public OffsetOutOfRangeException(Map<TopicPartition, Long> offsets) {
        this(
                "the offsets " + new TreeMap<>(offsets)
                        + " are not in the log; seek to ones that are, or set auto.offset.reset",
                offsets);
    }

    public OffsetOutOfRangeException(String message, Map<TopicPartition, Long> offsets) {
        super("OFFSET_OUT_OF_RANGE", message);
        this.offsets = Map.copyOf(offsets);
    }

    /** Returns the invalid position of each partition. */
    public Map<TopicPartition, Long> offsetOutOfRangePartitions() {
        return offsets;
    }

    @Override
    public Set<TopicPartition> partitions() {
        return offsets.keySet();
    }
}
