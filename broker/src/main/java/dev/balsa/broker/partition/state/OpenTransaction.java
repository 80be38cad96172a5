package dev.balsa.broker.partition.state;

/**
 * A transaction that has a batch in a partition, but no marker yet.
 *
 * @param firstOffset the base offset of its first batch, which may be below the log start offset
 * @param startTimeMs the append time of that batch, in epoch milliseconds
 */
public record OpenTransaction(long producerId, short producerEpoch, long firstOffset, long startTimeMs) {}
