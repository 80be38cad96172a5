package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import java.util.Set;

/** A partition has no valid position and {@code auto.offset.reset} is {@code none}. Seek to continue. */
public abstract class InvalidOffsetException extends BalsaException {
    private static final long serialVersionUID = 1L;

    InvalidOffsetException(String reason, String message) {
        super(reason, message, false, true, null);
    }

    /** Returns the partitions that need a seek. */
    public abstract Set<TopicPartition> partitions();
}
