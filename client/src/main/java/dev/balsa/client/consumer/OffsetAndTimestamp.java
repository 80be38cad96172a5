package dev.balsa.client.consumer;

/**
 * The result of a lookup by timestamp.
 *
 * @param timestampMs the record's timestamp in epoch milliseconds
 * @param leaderEpoch term of the leader that wrote the record
 */
public record OffsetAndTimestamp(long offset, long timestampMs, int leaderEpoch) {}
