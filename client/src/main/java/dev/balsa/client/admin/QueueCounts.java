package dev.balsa.client.admin;

/**
 * The records of a queue or of one of its partitions. From {@code accepted} on, the numbers are totals since the queue
 * was created.
 *
 * @param backlog all that are not finished, including those of the next four components
 * @param delayed waiting for a backoff to end
 * @param blocked waiting for an earlier record of their key
 * @param deadLettering waiting to be written to the dead-letter topic
 * @param oldestAgeMs since the oldest record of the backlog was appended; 0 without a backlog
 * @param dropped rejected, or delivered too often, without a dead-letter topic
 * @param expired deleted from the topic before they were finished
 * @param redelivered deliveries other than a record's first
 */
public record QueueCounts(
        long backlog,
        long locked,
        long delayed,
        long blocked,
        long deadLettering,
        long oldestAgeMs,
        long accepted,
        long deadLettered,
        long dropped,
        long expired,
        long redelivered) {}
