package dev.balsa.broker.queue.leader;

import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.common.net.Backoff;
import java.util.UUID;

/**
 * What the metadata says about a queue in one partition.
 *
 * @param originId that of the queue's topic
 * @param startOffset where the queue starts if the partition has no state for it
 * @param deliveryLimit {@link Integer#MAX_VALUE} for none
 * @param maxLocks the most records that may be locked at once
 * @param backoffMs the delay after the first release; it doubles with each delivery, up to {@code maxBackoffMs}
 * @param deadLetterTopic empty if rejected records are dropped
 */
public record QueuePolicy(
        long queueId,
        String group,
        UUID originId,
        long startOffset,
        boolean isKeyOrdered,
        Isolation isolation,
        int lockMs,
        int deliveryLimit,
        int maxLocks,
        long backoffMs,
        long maxBackoffMs,
        String deadLetterTopic) {
    /**
     * Returns how many records may be delivered together with one that has this delivery count, itself included. A
     * consumer often fails all records of a response because of one, so each of the last deliveries has an eighth of
     * the records of the one before, and the last has one.
     */
    long maxRecordsWith(int deliveryCount) {
        return deliveryCount == 1 ? Integer.MAX_VALUE : 1L << (3 * Math.clamp(deliveryLimit - deliveryCount, 0, 10));
    }

    long backoffAfter(int deliveryCount) {
        return Backoff.exponential(backoffMs, maxBackoffMs, deliveryCount);
    }
}
