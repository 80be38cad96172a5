package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Detects Kafka clients that are stuck on a partition. The checkers cannot: these clients retry most errors silently,
 * and an empty poll is a success. Thread-safe.
 */
final class KafkaProgress {
    /** The operations that must succeed on every partition. */
    enum Activity {
        IDEMPOTENT_SEND,
        LEADER_SEND,
        COMMITTED_TRANSACTION,
        UNCOMMITTED_READ,
        COMMITTED_READ,
        EAGER_GROUP_COMMIT,
        COOPERATIVE_GROUP_COMMIT,
        CONSUMER_GROUP_COMMIT
    }

    private final List<TopicPartition> partitions;
    private final Set<String> pending = new TreeSet<>();

    KafkaProgress(List<TopicPartition> partitions) {
        this.partitions = partitions;
    }

    synchronized void onSuccess(Activity activity, String partition) {
        if (!pending.isEmpty() && pending.remove(describe(activity, partition))) {
            notifyAll();
        }
    }

    /** Returns the partitions on which {@link #await} still needs this activity to succeed. */
    synchronized List<TopicPartition> awaited(Activity activity) {
        return partitions.stream()
                .filter(partition -> pending.contains(describe(activity, partition.toString())))
                .toList();
    }

    /**
     * Waits until every activity has succeeded once more on every partition.
     *
     * @throws IOException on a timeout, naming those that have not
     */
    synchronized void await(long timeoutMs) throws IOException, InterruptedException {
        for (Activity activity : Activity.values()) {
            partitions.forEach(partition -> pending.add(describe(activity, partition.toString())));
        }
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        while (!pending.isEmpty()) {
            long leftNanos = deadlineNanos - System.nanoTime();
            if (leftNanos <= 0) {
                throw new IOException("the Kafka clients made no progress for " + timeoutMs + " ms in: "
                        + String.join(", ", pending) + "; set BALSA_KAFKA_CLIENT_LOG_LEVEL=info for their log");
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
    }

    private static String describe(Activity activity, String partition) {
        return activity.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " on " + partition;
    }
}
