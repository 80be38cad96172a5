package dev.balsa.client.consumer;

import java.util.Optional;

/**
 * The result of a lookup by timestamp.
 *
 * @param timestamp the record's timestamp in epoch milliseconds
 * @param leaderEpoch term of the leader that wrote the record
 */
public record OffsetAndTimestamp(long offset, long timestamp, Optional<Integer> leaderEpoch) {
    public OffsetAndTimestamp(long offset, long timestamp) {
        this(offset, timestamp, Optional.empty());
    }
}
