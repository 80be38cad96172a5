package dev.balsa.client.net;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches brokers, topics and leaders from metadata responses and leader hints. Only a higher epoch replaces a leader,
 * because responses from different brokers arrive in any order. Thread-safe.
 */
public final class MetadataCache {
    private static final String UNKNOWN = "";

    /** Modified under the lock. Values are immutable, so the per-record path reads without locking. */
    private final Map<String, Topic> topics = new ConcurrentHashMap<>();

    private List<String> endpoints = List.of();
    private String clusterId = UNKNOWN;
    private boolean closed;

    @SuppressWarnings("ArrayRecordComponent") // Never compared, and never changed.
    private record Topic(String id, @Nullable Leader[] leaders) {}

    /** Applies a response and returns the partitions whose leader or epoch changed. */
    public synchronized Set<TopicPartition> update(GetMetadataResponse response) {
        clusterId = response.getClusterId();
        Map<Integer, String> byId = new HashMap<>();
        List<String> alive = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (BrokerMetadata broker : response.getBrokersList()) {
            byId.put(broker.getId(), broker.getEndpoint());
            (broker.getAlive() ? alive : others).add(broker.getEndpoint());
        }
        alive.addAll(others);
        endpoints = List.copyOf(alive);
        Set<TopicPartition> changed = new HashSet<>();
        for (TopicMetadata topic : response.getTopicsList()) {
            updateTopic(topic, byId, changed);
        }
        notifyAll();
        return changed;
    }

    private void updateTopic(TopicMetadata topic, Map<Integer, String> byId, Set<TopicPartition> changed) {
        Topic known = topics.get(topic.getName());
        // A recreated topic restarts its epochs, so discard the old ones.
        boolean same = known != null && known.id().equals(topic.getTopicId());
        @Nullable Leader[] old = same && known != null ? known.leaders() : new Leader[0];
        @Nullable Leader[] leaders = new Leader[Math.max(topic.getPartitionsCount(), old.length)];
        System.arraycopy(old, 0, leaders, 0, old.length);
        for (PartitionMetadata partition : topic.getPartitionsList()) {
            int number = partition.getPartition();
            if (number < 0 || number >= leaders.length) {
                continue;
            }
            Leader leader = partition.hasLeader() ? leader(partition.getLeader(), byId) : null;
            if (leader != null && isNewer(leaders[number], leader)) {
                leaders[number] = leader;
                changed.add(new TopicPartition(topic.getName(), number));
            }
        }
        topics.put(topic.getName(), new Topic(topic.getTopicId(), leaders));
    }

    private static @Nullable Leader leader(LeaderHint hint, Map<Integer, String> byId) {
        String endpoint = hint.getEndpoint().isEmpty() ? byId.get(hint.getLeaderId()) : hint.getEndpoint();
        return hint.getLeaderId() < 0 || endpoint == null || endpoint.isEmpty()
                ? null
                : new Leader(hint.getLeaderId(), endpoint, hint.getLeaderEpoch());
    }

    private static boolean isNewer(@Nullable Leader known, Leader candidate) {
        return known == null
                || candidate.epoch() > known.epoch()
                // A restarted broker may have a new address in the same epoch.
                || (candidate.epoch() == known.epoch()
                        && candidate.brokerId() == known.brokerId()
                        && !candidate.endpoint().equals(known.endpoint()));
    }

    /** Applies the leader hint of an error response. Returns whether the leader changed. */
    public synchronized boolean updateLeader(TopicPartition partition, Leader hint) {
        Topic topic = topics.get(partition.topic());
        if (topic == null || partition.partition() >= topic.leaders().length) {
            return false;
        }
        if (!isNewer(topic.leaders()[partition.partition()], hint)) {
            return false;
        }
        @Nullable Leader[] leaders = topic.leaders().clone();
        leaders[partition.partition()] = hint;
        topics.put(partition.topic(), new Topic(topic.id(), leaders));
        notifyAll();
        return true;
    }

    /** Returns the last known leader, which may be stale. */
    public @Nullable Leader leader(TopicPartition partition) {
        Topic topic = topics.get(partition.topic());
        return topic == null || partition.partition() >= topic.leaders().length
                ? null
                : topic.leaders()[partition.partition()];
    }

    /** Number of partitions; 0 while the topic is not known. */
    public int partitionCount(String topic) {
        Topic known = topics.get(topic);
        return known == null ? 0 : known.leaders().length;
    }

    public synchronized void evict(String topic) {
        topics.remove(topic);
    }

    /** Returns the known brokers, live ones first. */
    public synchronized List<String> endpoints() {
        return endpoints;
    }

    /** Empty until the first response. */
    public synchronized String clusterId() {
        return clusterId;
    }

    /** Unblocks all waiting threads. */
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    /**
     * Waits until the topic has more than {@code partition} partitions.
     *
     * @return the number of partitions, or 0 if the time ran out or the cache was closed
     */
    public synchronized int awaitPartition(String topic, int partition, long timeoutMs) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        while (partitionCount(topic) <= partition) {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0 || closed) {
                return 0;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return partitionCount(topic);
    }
}
