package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.TopicNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Blocks the caller of {@code send} until a partition appears in the metadata. Thread-safe. */
final class TopicLookup {

    /** A callback delays all other records while it waits. */
    private static final long CALLBACK_WAIT_MS = 3_000;

    /** How long callbacks do not wait again for a topic, so that a batch of them costs one wait. */
    private static final long CALLBACK_BACKOFF_MS = 10_000;

    private final Sender sender;
    private final MetadataCache metadata;
    private final ClientClock clock;
    private final ProducerMetrics metrics;
    private final long maxBlockMs;

    /** Confined to the sender thread. */
    private final Map<String, Attempt> callbackMisses = new HashMap<>();

    /**
     * The end of a wait.
     *
     * @param hasResponse whether a broker responded to a request sent during the wait
     * @param failure the last failure of a request, or null
     */
    private record Attempt(
            long endMs, boolean hasResponse, @Nullable BrokerFailure failure) {}

    TopicLookup(Sender sender, MetadataCache metadata, ClientClock clock, ProducerMetrics metrics, long maxBlockMs) {
        this.sender = sender;
        this.metadata = metadata;
        this.clock = clock;
        this.metrics = metrics;
        this.maxBlockMs = maxBlockMs;
    }

    /**
     * Returns the topic's partition count once it exceeds {@code partition}.
     *
     * @param inCallback whether the caller is the sender thread
     * @throws InvalidTopicException if no topic can have this name
     * @throws BalsaException if the broker creates topics automatically, but rejected this one
     * @throws ClientTimeoutException on timeout, or if the producer stops
     */
    int await(String topic, int partition, boolean inCallback) throws InterruptedException {
        TopicNames.check(topic);
        long timeoutMs = inCallback ? Math.min(maxBlockMs, CALLBACK_WAIT_MS) : maxBlockMs;
        long startNanos = System.nanoTime();
        long startMs = clock.nowMs();
        Attempt attempt;
        BrokerFailure rejected;
        sender.awaitTopic(topic);
        try {
            if (inCallback) {
                attempt = fetchInCallback(topic, partition, timeoutMs);
            } else {
                metadata.awaitPartition(topic, partition, timeoutMs);
                attempt = new Attempt(
                        clock.nowMs(), sender.metadataRefreshedAtMs() >= startMs, sender.lastMetadataFailure());
            }
            rejected = metadata.creationError(topic);
        } finally {
            sender.stopAwaitingTopic(topic);
            metrics.recordMetadataWait(System.nanoTime() - startNanos);
        }
        int count = metadata.partitionCount(topic);
        if (count > partition) {
            return count;
        }
        BrokerFailure fatal = sender.fatalError();
        if (fatal != null && fatal.isAuthentication()) {
            throw fatal.toException(true);
        }
        if (rejected != null) {
            throw rejected.toException(true);
        }
        throw new ClientTimeoutException(
                "partition " + partition + " of topic " + topic + " is not known after " + timeoutMs + " ms"
                        + (inCallback ? " in a callback: " : ": ") + explain(count, attempt),
                true);
    }

    /** The sender cannot refresh metadata while it runs a callback, so this runs a refresher of its own. */
    private Attempt fetchInCallback(String topic, int partition, long timeoutMs) {
        long startMs = clock.nowMs();
        callbackMisses.values().removeIf(miss -> startMs - miss.endMs() >= CALLBACK_BACKOFF_MS);
        Attempt recent = callbackMisses.get(topic);
        if (recent != null) {
            return recent;
        }
        Inbox inbox = new Inbox();
        MetadataRefresher refresher = sender.newRefresher(inbox);
        refresher.allowTopicCreation();
        for (long nowMs = startMs; metadata.partitionCount(topic) <= partition; nowMs = clock.nowMs()) {
            if (nowMs - startMs >= timeoutMs
                    || sender.fatalError() != null
                    || Thread.currentThread().isInterrupted()) {
                Attempt miss = new Attempt(nowMs, refresher.refreshedAtMs() >= startMs, refresher.lastFailure());
                callbackMisses.put(topic, miss);
                return miss;
            }
            refresher.requestUpdate(nowMs);
            inbox.await(Math.min(refresher.poll(nowMs, List.of(topic)), startMs + timeoutMs) - nowMs);
            inbox.drain();
        }
        return new Attempt(clock.nowMs(), true, null);
    }

    private static String explain(int count, Attempt attempt) {
        BrokerFailure failure = attempt.failure();
        if (failure != null) {
            return "no broker responded: " + failure.message() + "; check " + ProducerConfig.BOOTSTRAP_SERVERS_CONFIG;
        } else if (count > 0) {
            return "the topic has " + count + " partitions";
        } else if (attempt.hasResponse()) {
            return "the cluster has no such topic; create it first";
        }
        return "no metadata response has arrived yet; raise max.block.ms, or call partitionsFor before sending";
    }
}
