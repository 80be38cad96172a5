package dev.balsa.broker.partition.queue;

import dev.balsa.broker.partition.fetch.Isolation;

/**
 * What the metadata says about a queue in one partition.
 *
 * @param startOffset where the queue starts if the partition has no state for it
 * @param deliveryLimit {@link Integer#MAX_VALUE} for none
 * @param maxLocks the most records that may be locked at once
 * @param backoffMs the delay after the first release; it doubles with each delivery, up to {@code maxBackoffMs}
 * @param deadLetterTopic empty if rejected records are dropped
 */
public record QueuePolicy(
        long queueId,
        String group,
        long startOffset,
        boolean isKeyOrdered,
        Isolation isolation,
        int lockMs,
        int deliveryLimit,
        int maxLocks,
        long backoffMs,
        long maxBackoffMs,
        String deadLetterTopic) {
    long backoffAfter(int deliveryCount) {
        return (long) Math.min((double) maxBackoffMs, Math.scalb((double) backoffMs, deliveryCount - 1));
    }
}
