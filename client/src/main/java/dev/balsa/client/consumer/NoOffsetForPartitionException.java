package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/** Partitions have no committed offset and {@code auto.offset.reset} is {@code none}. Seek to continue. */
public final class NoOffsetForPartitionException extends InvalidOffsetException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Exceptions of this library are not serialised.
    private final Set<TopicPartition> partitions;

    public NoOffsetForPartitionException(TopicPartition partition) {
        this(Set.of(partition));
    }

    public NoOffsetForPartitionException(Collection<TopicPartition> partitions) {
        super(
                "NO_OFFSET",
                "there is no position to read from for " + new TreeSet<>(partitions)
                        + "; seek to one, or set auto.offset.reset");
        this.partitions = Set.copyOf(partitions);
    }

    @Override
    public Set<TopicPartition> partitions() {
        return partitions;
    }
}
