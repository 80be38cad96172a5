package dev.balsa.broker.metadata;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable cluster metadata as of one log index. Replicas that applied the same entries have equal images.
 *
 * @param version the last applied Raft index
 * @param nextGroupId the next Raft group id to allocate; ids are never reused
 * @param nextProducerId the next producer id to allocate
 * @param recoveredProducerId the value of {@code nextProducerId} after the latest forced recovery
 * @param brokers by id
 * @param topics by name
 * @param topicNames by topic id
 * @param partitions by Raft group
 * @param featureLevel the cluster's {@link FeatureLevel}
 * @param fenced data directories that a recovery declared lost
 * @param membership the operator's goals
 * @param backups backup and restore jobs
 * @param tieredTopics the ids of topics that may have tiered objects. An id without a topic is that of a deleted topic,
 *     unless a restore is running.
 * @param security users, ACLs and quotas
 * @param dynamicConfigs the run-time options of the brokers and groups that have any
 */
public record MetadataImage(
        long version,
        long nextGroupId,
        long nextProducerId,
        long recoveredProducerId,
        NavigableMap<Integer, BrokerRegistration> brokers,
        NavigableMap<String, TopicImage> topics,
        NavigableMap<UUID, String> topicNames,
        NavigableMap<RaftGroupId, PartitionAssignment> partitions,
        int featureLevel,
        SortedSet<ReplicaId> fenced,
        ClusterMembership membership,
        BackupState backups,
        NavigableSet<UUID> tieredTopics,
        OwnershipEpoch ownershipEpoch,
        SecurityImage security,
        QueuesImage queues,
        NavigableMap<ConfigScope, SortedMap<String, String>> dynamicConfigs) {
    /** Ids start at 1: group 0 is the metadata group, and producer id 0 would match an unset field. */
    public static final MetadataImage EMPTY = new MetadataImage(
            0,
            1,
            1,
            1,
            Collections.emptyNavigableMap(),
            Collections.emptyNavigableMap(),
            Collections.emptyNavigableMap(),
            Collections.emptyNavigableMap(),
            FeatureLevel.UNSET,
            Collections.emptySortedSet(),
            ClusterMembership.INITIAL,
            BackupState.INITIAL,
            Collections.emptyNavigableSet(),
            OwnershipEpoch.NONE,
            SecurityImage.EMPTY,
            QueuesImage.EMPTY,
            Collections.emptyNavigableMap());

    public MetadataImage {
        brokers = Collections.unmodifiableNavigableMap(brokers);
        topics = Collections.unmodifiableNavigableMap(topics);
        topicNames = Collections.unmodifiableNavigableMap(topicNames);
        partitions = Collections.unmodifiableNavigableMap(partitions);
        dynamicConfigs = Collections.unmodifiableNavigableMap(dynamicConfigs);
        fenced = Collections.unmodifiableSortedSet(fenced);
        tieredTopics = Collections.unmodifiableNavigableSet(tieredTopics);
    }

    /** Returns the run-time options of a group, a broker or all brokers. */
    public SortedMap<String, String> configs(ConfigScope scope) {
        return dynamicConfigs.getOrDefault(scope, Collections.emptySortedMap());
    }

    /** Returns the run-time value of an option for this broker, or else for all brokers. */
    public @Nullable String brokerConfig(int brokerId, String name) {
        String own = configs(ConfigScope.broker(brokerId)).get(name);
        return own == null ? configs(ConfigScope.CLUSTER).get(name) : own;
    }

    /** Whether the object store may have tiered objects, also of deleted topics. */
    public boolean hasTieredTopics() {
        return !tieredTopics.isEmpty() || topics.values().stream().anyMatch(TopicImage::isTiered);
    }

    /** Whether the partition exists, and has no record of this truncation yet. */
    public boolean lacksTruncation(RaftGroupId group, LogTruncation truncation) {
        PartitionAssignment assignment = partition(group);
        return assignment != null && !assignment.partition().hasTruncation(truncation);
    }

    /** Whether the image includes the first registration of a broker, which sets the feature level. */
    public boolean isInitialized() {
        return featureLevel != FeatureLevel.UNSET;
    }

    /** Whether the operator has stopped all changes of the object store, in order to move it. */
    public boolean isStoreFrozen() {
        return Boolean.parseBoolean(configs(ConfigScope.CLUSTER).get(DynamicOptions.STORE_FROZEN.name()));
    }

    /** Returns the groups that have options, ordered by name. */
    public List<String> configuredGroups() {
        return dynamicConfigs.keySet().stream()
                .filter(scope -> scope.type() == ConfigScope.Type.GROUP)
                .map(ConfigScope::name)
                .toList();
    }

    public @Nullable BrokerRegistration broker(int id) {
        return brokers.get(id);
    }

    /** Returns whether a broker id was decommissioned and has not been reused. */
    public boolean isDecommissioned(int id) {
        return !brokers.containsKey(id) && membership.decommissioned().stream().anyMatch(gone -> gone.brokerId() == id);
    }

    public @Nullable TopicImage topic(String name) {
        return topics.get(name);
    }

    public @Nullable TopicImage topic(UUID id) {
        String name = topicNames.get(id);
        return name == null ? null : topics.get(name);
    }

    /** @param queue one of this image */
    public TopicImage topicOf(QueueImage queue) {
        return Objects.requireNonNull(topic(queue.topicId()));
    }

    public @Nullable PartitionAssignment partition(String topic, int partition) {
        TopicImage image = topics.get(topic);
        if (image == null || partition < 0 || partition >= image.partitions().size()) {
            return null;
        }
        return new PartitionAssignment(topic, image.id(), image.partitions().get(partition));
    }

    public @Nullable PartitionAssignment partition(RaftGroupId group) {
        return partitions.get(group);
    }

    /**
     * Returns the target assignment in order of leader preference, using each broker's current incarnation. A broker
     * whose disk was replaced therefore gets a new replica.
     */
    public List<ReplicaId> targetReplicas(PartitionImage partition) {
        List<ReplicaId> target = new ArrayList<>();
        for (int id : partition.brokers()) {
            BrokerRegistration broker = brokers.get(id);
            if (broker != null) {
                target.add(broker.replicaId());
            } else {
                partition.replicas().stream()
                        .filter(replica -> replica.brokerId() == id)
                        .forEach(target::add);
            }
        }
        return target;
    }

    /** Returns the current, target and leaving replicas, none of which may be deleted. */
    public List<ReplicaId> placedReplicas(PartitionImage partition) {
        List<ReplicaId> placed = new ArrayList<>(partition.replicas());
        Stream.concat(targetReplicas(partition).stream(), partition.leaving().stream())
                .filter(replica -> !placed.contains(replica))
                .forEach(placed::add);
        return placed;
    }

    /** @throws IllegalStateException if the version would decrease */
    public MetadataImage withVersion(long newVersion) {
        return new ImageBuilder(this).version(newVersion).image();
    }

    /**
     * Whether the Raft group's partition has been deleted. Ids are allocated in order and never reused, so even a stale
     * image cannot mistake a new group.
     */
    public boolean isDeleted(RaftGroupId group) {
        return !group.equals(RaftGroupId.METADATA) && group.value() < nextGroupId && partition(group) == null;
    }
}
