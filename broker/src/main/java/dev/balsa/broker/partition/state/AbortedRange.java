package dev.balsa.broker.partition.state;

/**
 * An aborted transaction: the transactional batches of one producer within an offset range. Other batches in the range
 * are unaffected.
 *
 * @param endOffset exclusive; the log end offset when the marker was appended
 */
public record AbortedRange(long producerId, long firstOffset, long endOffset) {}
