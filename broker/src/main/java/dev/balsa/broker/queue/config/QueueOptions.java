package dev.balsa.broker.queue.config;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;

/**
 * The group options that apply to one queue.
 *
 * @param deliveryLimit the number of deliveries after which a record is dead-lettered; {@link Integer#MAX_VALUE} for
 * none
 * @param maxLocks the most locked records of one partition
 * @param backoffMs the delay after a record's first release, which doubles up to {@code maxBackoffMs}
 * @param deadLetterTopic empty if rejected records are dropped; the topic may have been deleted
 */
public record QueueOptions(
        int lockMs,
        int deliveryLimit,
        int maxLocks,
        boolean isKeyOrdered,
        boolean readsCommitted,
        boolean allowsRenew,
        int backoffMs,
        int maxBackoffMs,
        String deadLetterTopic) {

    /**
     * A queue on its group's own dead-letter topic has no delivery limit, key order or dead letters. One that was
     * created there reads only committed records, even if its leader has not heard that the topic is in use again.
     */
    public static QueueOptions of(MetadataImage image, QueueImage queue) {
        String group = queue.group();
        String deadLetterTopic = ShareOptions.get(image, group, GroupOptions.DEAD_LETTER_TOPIC);
        boolean readsDeadLetters = deadLetterTopic.equals(image.topicNames().get(queue.topicId()));
        String mode = ShareOptions.get(image, group, QueueKeys.BACKOFF_MODE);
        int backoffMs = mode.equals("off") ? 0 : ShareOptions.get(image, group, QueueKeys.BACKOFF_MS);
        return new QueueOptions(
                ShareOptions.get(image, group, QueueKeys.LOCK_MS),
                readsDeadLetters ? Integer.MAX_VALUE : ShareOptions.get(image, group, QueueKeys.DELIVERY_LIMIT),
                ShareOptions.get(image, group, QueueKeys.MAX_LOCKS),
                !readsDeadLetters
                        && ShareOptions.get(image, group, QueueKeys.ORDER).equals("key"),
                readsDeadLetters
                        || queue.isRedrive()
                        || ShareOptions.get(image, group, QueueKeys.ISOLATION_LEVEL)
                                .equals("read_committed"),
                ShareOptions.get(image, group, QueueKeys.RENEW_ENABLE),
                backoffMs,
                mode.equals("exponential")
                        ? Math.max(backoffMs, ShareOptions.get(image, group, QueueKeys.BACKOFF_MAX_MS))
                        : backoffMs,
                readsDeadLetters ? "" : deadLetterTopic);
    }
}
