package dev.balsa.broker.queue.leader;

/**
 * Consecutive records of one delivery.
 *
 * @param lastOffset inclusive
 * @param deliveryCount 1 for the first delivery
 * @param acquisitionId positive, and never reused in this partition
 */
public record AcquiredRange(long firstOffset, long lastOffset, int deliveryCount, long acquisitionId) {}
