package dev.balsa.client.net;

import dev.balsa.client.Cluster;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.AbstractList;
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
public final class MetadataCache implements Cluster {
    private static final String UNKNOWN = "";

    /** Modified under the lock. Values are immutable, so the per-record path reads without locking. */
    private final Map<String, Topic> topics = new ConcurrentHashMap<>();

    private List<String> endpoints = List.of();
    private volatile BrokerNodes nodes = new BrokerNodes(GetMetadataResponse.getDefaultInstance());
    private String clusterId = UNKNOWN;
    private Map<String, PartitionError> creationErrors = Map.of();
    private volatile Map<String, PartitionError> topicErrors = Map.of();
    private Map<Integer, String> endpointsById = Map.of();
    private long responses;
    private long appliedHints;
    private boolean closed;

    /** @param version the highest metadata version at which the topic had this id */
    @SuppressWarnings("ArrayRecordComponent") // Never compared, and never changed.
    private record Topic(
            TopicMetadata metadata, long version, @Nullable Leader[] leaders) {
        String id() {
            return metadata.getTopicId();
        }
    }

    /** Applies a response and returns the partitions whose leader or epoch changed. */
    public synchronized Set<TopicPartition> update(GetMetadataResponse response) {
        if (!response.getClusterId().isEmpty() && !response.getClusterId().equals(clusterId)) {
            // Epochs and metadata versions of different clusters are not comparable.
            topics.clear();
            clusterId = response.getClusterId();
        }
        nodes = new BrokerNodes(response);
        creationErrors = response.getCreationErrorsMap();
        topicErrors = response.getTopicErrorsMap();
        responses++;
        Map<Integer, String> byId = new HashMap<>();
        List<String> alive = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (BrokerMetadata broker : response.getBrokersList()) {
            byId.put(broker.getId(), broker.getEndpoint());
            (broker.getAlive() ? alive : others).add(broker.getEndpoint());
        }
        alive.addAll(others);
        endpoints = List.copyOf(alive);
        endpointsById = byId;
        Set<TopicPartition> changed = new HashSet<>();
        for (TopicMetadata topic : response.getTopicsList()) {
            updateTopic(topic, response.getMetadataVersion(), byId, changed);
        }
        notifyAll();
        return changed;
    }

    private void updateTopic(
            TopicMetadata topic, long version, Map<Integer, String> byId, Set<TopicPartition> changed) {
        Topic known = topics.get(topic.getName());
        // A recreated topic restarts its epochs, so discard the old ones.
        boolean same = known != null && known.id().equals(topic.getTopicId());
        boolean stale = known != null && version < known.version();
        if (stale && !same) {
            // A lagging broker still describes the deleted topic.
            return;
        }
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
        topics.put(
                topic.getName(),
                stale && known != null
                        ? new Topic(known.metadata(), known.version(), leaders)
                        : new Topic(topic, version, leaders));
    }

    private static @Nullable Leader leader(LeaderHint hint, Map<Integer, String> byId) {
        String endpoint = hint.getEndpoint().isEmpty()
                ? byId.getOrDefault(hint.getLeaderId(), Leader.endpointOf(hint))
                : hint.getEndpoint();
        return hint.getLeaderId() < 0 || endpoint.isEmpty()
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
        appliedHints++;
        topics.put(partition.topic(), new Topic(topic.metadata(), topic.version(), leaders));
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

    /** Returns the topic's id, which changes when it is recreated; empty while the topic is not known. */
    public String topicId(String topic) {
        Topic known = topics.get(topic);
        return known == null ? UNKNOWN : known.id();
    }

    /** The list is an immutable snapshot that builds elements on access, since partitioners ask for every record. */
    @Override
    public List<PartitionInfo> partitionsForTopic(String topic) {
        Topic known = topics.get(topic);
        BrokerNodes brokers = nodes;
        if (known == null) {
            return List.of();
        }
        return new AbstractList<>() {
            @Override
            public PartitionInfo get(int partition) {
                Leader leader = known.leaders()[partition];
                List<Integer> replicas = partition < known.metadata().getPartitionsCount()
                        ? known.metadata().getPartitions(partition).getReplicasList()
                        : List.of();
                return brokers.describe(topic, partition, leader == null ? -1 : leader.brokerId(), replicas);
            }

            @Override
            public int size() {
                return known.leaders().length;
            }
        };
    }

    public synchronized void evict(String topic) {
        topics.remove(topic);
    }

    /** Returns the known brokers, live ones first. */
    public synchronized List<String> endpoints() {
        return endpoints;
    }

    /** Returns a broker's address; empty if it is not known. */
    public synchronized String endpoint(int brokerId) {
        return endpointsById.getOrDefault(brokerId, UNKNOWN);
    }

    /** Counts the applied responses and leader hints. */
    public synchronized long changes() {
        return responses + appliedHints;
    }

    /** Empty until the first response. */
    public synchronized String clusterId() {
        return clusterId;
    }

    /** Returns why the latest response says that the topic cannot be created automatically, or null. */
    public synchronized @Nullable BrokerFailure creationError(String topic) {
        PartitionError error = creationErrors.get(topic);
        BrokerFailure failure = error == null ? null : BrokerFailure.of(error);
        return failure == null || failure.isRetriable() || failure.reason() == Reason.REASON_TOPIC_EXISTS
                ? null
                : failure;
    }

    /** Returns why the latest response withholds the topic from this principal, or null. */
    public @Nullable BrokerFailure denial(String topic) {
        PartitionError error = topicErrors.get(topic);
        return error == null ? null : BrokerFailure.of(error);
    }

    /** Unblocks all waiting threads. */
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    /**
     * Waits until the topic has more than {@code partition} partitions.
     *
     * @return the number of partitions, or 0 if the time ran out, the cache was closed or a new response has a
     *     {@link #creationError}
     */
    public synchronized int awaitPartition(String topic, int partition, long timeoutMs) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        long responsesBefore = responses;
        while (partitionCount(topic) <= partition) {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0 || closed || (responses > responsesBefore && creationError(topic) != null)) {
                return 0;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return partitionCount(topic);
    }
}
