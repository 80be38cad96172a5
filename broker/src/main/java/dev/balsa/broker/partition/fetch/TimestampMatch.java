package dev.balsa.broker.partition.fetch;

/**
 * The record that a lookup by time found.
 *
 * @param timestampMs the record's timestamp, in epoch milliseconds
 * @param leaderEpoch the epoch in which it was appended
 */
public record TimestampMatch(long offset, long timestampMs, int leaderEpoch) {}
