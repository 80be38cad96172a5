package dev.balsa.broker.metadata;

import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.MirrorChanged;
import dev.balsa.proto.internal.v1.PartitionCreated;
import dev.balsa.proto.internal.v1.PartitionTruncated;
import dev.balsa.proto.internal.v1.ProducerIdsAllocated;
import dev.balsa.proto.internal.v1.ReassignmentStarted;
import dev.balsa.proto.internal.v1.ReplicasChanged;
import dev.balsa.proto.internal.v1.ReplicationFactorChanged;
import dev.balsa.proto.internal.v1.SecurityChanged;
import dev.balsa.proto.internal.v1.TieredTopicChanged;
import dev.balsa.proto.internal.v1.TopicConfigured;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Applies metadata records to a copy-on-write image. A record that conflicts with the image indicates a corrupt log and
 * throws {@link IllegalStateException}; the base image never changes. Not thread-safe.
 */
public final class ImageBuilder {
    private static final long SKIPPED_GROUP_IDS = 1L << 20;
    private static final long SKIPPED_PRODUCER_IDS = 1L << 32;

    private final List<PartitionAssignment> created = new ArrayList<>();
    private final List<PartitionAssignment> deleted = new ArrayList<>();
    private final List<ReplicaSetChange> replicaChanges = new ArrayList<>();
    private boolean brokersCopied;
    private boolean topicsCopied;
    private boolean configsCopied;
    private boolean tieredCopied;
    private long version;
    private long nextGroupId;
    private long nextProducerId;
    private long recoveredProducerId;
    private NavigableMap<Integer, BrokerRegistration> brokers;
    private NavigableMap<String, TopicImage> topics;
    private NavigableMap<UUID, String> topicNames;
    private NavigableMap<RaftGroupId, PartitionAssignment> partitions;
    private int featureLevel;
    private SortedSet<ReplicaId> fenced;
    private ClusterMembership membership;
    private BackupState backups;
    private OwnershipEpoch ownershipEpoch;
    private NavigableSet<UUID> tieredTopics;
    private SecurityImage security;
    private QueuesImage queues;
    private NavigableMap<ConfigScope, SortedMap<String, String>> configs;

    /** Null unless {@link #security} is out of date. */
    private @Nullable NavigableMap<String, SecurityEntry> changedSecurity;

    /** Null unless {@link #queues} is out of date. */
    private @Nullable NavigableMap<Long, QueueImage> changedQueues;

    public ImageBuilder(MetadataImage base) {
        this.version = base.version();
        this.nextGroupId = base.nextGroupId();
        this.nextProducerId = base.nextProducerId();
        this.recoveredProducerId = base.recoveredProducerId();
        this.brokers = base.brokers();
        this.topics = base.topics();
        this.topicNames = base.topicNames();
        this.partitions = base.partitions();
        this.featureLevel = base.featureLevel();
        this.fenced = base.fenced();
        this.membership = base.membership();
        this.backups = base.backups();
        this.ownershipEpoch = base.ownershipEpoch();
        this.tieredTopics = base.tieredTopics();
        this.security = base.security();
        this.queues = base.queues();
        this.configs = base.dynamicConfigs();
    }

    /** Sets the Raft index up to which the log is applied. */
    public ImageBuilder version(long newVersion) {
        if (newVersion < version) {
            throw new IllegalStateException("metadata would go back from index " + version + " to " + newVersion);
        }
        version = newVersion;
        return this;
    }

    public ImageBuilder applyAll(List<MetadataRecord> records) {
        records.forEach(this::apply);
        return this;
    }

    public ImageBuilder apply(MetadataRecord record) {
        switch (record.getTypeCase()) {
            case BROKER_REGISTERED -> applyBroker(BrokerRegistration.of(record.getBrokerRegistered()));
            case BROKER_UNREGISTERED ->
                applyUnregistration(record.getBrokerUnregistered().getBrokerId());
            case TOPIC_CREATED -> applyTopic(TopicImage.of(record.getTopicCreated(), List.of()));
            case MIRROR_CHANGED -> applyMirror(record.getMirrorChanged());
            case TOPIC_CONFIGURED -> applyConfigs(record.getTopicConfigured());
            case REPLICATION_FACTOR_CHANGED -> applyReplicationFactor(record.getReplicationFactorChanged());
            case TOPIC_DELETED ->
                applyDeletion(Ids.uuid(record.getTopicDeleted().getTopicId()));
            case PARTITION_CREATED -> applyPartition(record.getPartitionCreated());
            case REASSIGNMENT_STARTED -> applyReassignment(record.getReassignmentStarted());
            case REPLICAS_CHANGED -> applyReplicas(record.getReplicasChanged());
            case PARTITION_TRUNCATED -> applyTruncation(record.getPartitionTruncated());
            case CONFIGS_CHANGED ->
                applyDynamicConfigs(
                        ConfigScope.of(record.getConfigsChanged()),
                        record.getConfigsChanged().getConfigsMap());
            case PRODUCER_IDS_ALLOCATED -> applyProducerIds(record.getProducerIdsAllocated());
            case FEATURE_LEVEL_RAISED ->
                featureLevel =
                        Math.max(featureLevel, record.getFeatureLevelRaised().getLevel());
            case DIRECTORIES_FENCED ->
                applyFence(Ids.replicas(record.getDirectoriesFenced().getDirectoriesList()));
            case MEMBERSHIP_CHANGED -> membership = ClusterMembership.of(record.getMembershipChanged());
            case SECURITY_CHANGED -> applySecurity(record.getSecurityChanged());
            case BACKUPS_CHANGED -> backups = BackupState.of(record.getBackupsChanged());
            case RESTORE_FINISHED ->
                applyRestoreFinished(Ids.uuid(record.getRestoreFinished().getTopicId()));
            case TIERED_TOPIC_CHANGED -> applyTiered(record.getTieredTopicChanged());
            case OWNERSHIP_ADVANCED -> ownershipEpoch = OwnershipEpoch.of(record.getOwnershipAdvanced());
            case QUEUE_CREATED ->
                queuesToChange().put(record.getQueueCreated().getQueueId(), QueueImage.of(record.getQueueCreated()));
            case QUEUE_DELETED ->
                queuesToChange().remove(record.getQueueDeleted().getQueueId());
            case TYPE_NOT_SET -> throw new IllegalStateException("a metadata record has no type");
        }
        return this;
    }

    public MetadataImage image() {
        if (changedSecurity != null) {
            security = new SecurityImage(changedSecurity);
            changedSecurity = null;
        }
        if (changedQueues != null) {
            queues = new QueuesImage(changedQueues);
            changedQueues = null;
        }
        return new MetadataImage(
                version,
                nextGroupId,
                nextProducerId,
                recoveredProducerId,
                brokers,
                topics,
                topicNames,
                partitions,
                featureLevel,
                fenced,
                membership,
                backups,
                tieredTopics,
                ownershipEpoch,
                security,
                queues,
                configs);
    }

    public MetadataDelta delta() {
        return new MetadataDelta(image(), created, deleted, replicaChanges, brokersCopied);
    }

    private NavigableMap<Long, QueueImage> queuesToChange() {
        if (changedQueues == null) {
            changedQueues = new TreeMap<>(queues.byId());
        }
        return changedQueues;
    }

    private void applySecurity(SecurityChanged change) {
        if (changedSecurity == null) {
            changedSecurity = new TreeMap<>(security.entries());
        }
        SecurityEntry entry = SecurityRecordCodec.decode(change);
        if (change.getRemoved()) {
            changedSecurity.remove(entry.key());
        } else {
            changedSecurity.put(entry.key(), entry);
        }
    }

    private void applyTiered(TieredTopicChanged change) {
        if (!tieredCopied) {
            tieredCopied = true;
            tieredTopics = new TreeSet<>(tieredTopics);
        }
        if (change.getRemoved()) {
            tieredTopics.remove(Ids.uuid(change.getTopicId()));
        } else {
            tieredTopics.add(Ids.uuid(change.getTopicId()));
        }
    }

    private void applyUnregistration(int brokerId) {
        copyBrokersOnWrite();
        brokers.remove(brokerId);
        applyDynamicConfigs(ConfigScope.broker(brokerId), Map.of());
    }

    private void applyDynamicConfigs(ConfigScope scope, Map<String, String> values) {
        if (!configsCopied) {
            configsCopied = true;
            configs = new TreeMap<>(configs);
        }
        if (values.isEmpty()) {
            configs.remove(scope);
        } else {
            configs.put(scope, Collections.unmodifiableSortedMap(new TreeMap<>(values)));
        }
    }

    private void applyReplicationFactor(ReplicationFactorChanged record) {
        TopicImage topic = topicOf(Ids.uuid(record.getTopicId()));
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withReplicationFactor(record.getReplicationFactor()));
    }

    private void applyBroker(BrokerRegistration registration) {
        copyBrokersOnWrite();
        BrokerRegistration known = brokers.get(registration.id());
        if (known == null || known.incarnation().equals(registration.incarnation())) {
            brokers.put(registration.id(), registration);
            return;
        }
        // The broker's disk was replaced, so all of its replicas must be recreated.
        List<PartitionAssignment> affected = partitions.values().stream()
                .filter(one -> one.partition().brokers().contains(registration.id())
                        || one.partition().replicas().contains(known.replicaId()))
                .toList();
        List<List<ReplicaId>> before = affected.stream()
                .map(one -> image().placedReplicas(one.partition()))
                .toList();
        brokers.put(registration.id(), registration);
        for (int i = 0; i < affected.size(); i++) {
            addReplicaChange(affected.get(i), before.get(i));
        }
    }

    private void applyTopic(TopicImage topic) {
        require(!topics.containsKey(topic.name()), "topic " + topic.name() + " exists already");
        require(!topicNames.containsKey(topic.id()), "topic id " + topic.id() + " exists already");
        copyTopicsOnWrite();
        topics.put(topic.name(), topic);
        topicNames.put(topic.id(), topic.name());
    }

    private void applyMirror(MirrorChanged record) {
        TopicImage topic = topicOf(Ids.uuid(record.getTopicId()));
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withMirror(record.getMirror()));
    }

    private void applyConfigs(TopicConfigured record) {
        TopicImage topic = topicOf(Ids.uuid(record.getTopicId()));
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withConfigs(new TreeMap<>(record.getConfigsMap())));
    }

    private void applyPartition(PartitionCreated record) {
        TopicImage topic = topicOf(Ids.uuid(record.getTopicId()));
        PartitionImage partition = PartitionImage.of(record);
        long group = partition.group().value();
        require(group >= nextGroupId, "group id " + group + " was already allocated");
        require(!partition.replicas().isEmpty(), "partition " + partition + " has no replica");
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withPartition(partition));
        PartitionAssignment assignment = new PartitionAssignment(topic.name(), topic.id(), partition);
        partitions.put(partition.group(), assignment);
        nextGroupId = group + 1;
        created.add(assignment);
    }

    private void applyDeletion(UUID topicId) {
        TopicImage topic = topicOf(topicId);
        copyTopicsOnWrite();
        topics.remove(topic.name());
        topicNames.remove(topicId);
        queuesToChange().values().removeIf(queue -> queue.topicId().equals(topicId));
        for (PartitionImage partition : topic.partitions()) {
            partitions.remove(partition.group());
            PartitionAssignment assignment = new PartitionAssignment(topic.name(), topicId, partition);
            // If the same delta also created the partition, listeners must see only the deletion.
            created.removeIf(one -> one.partition().group().equals(partition.group()));
            replicaChanges.removeIf(
                    change -> change.assignment().partition().group().equals(partition.group()));
            deleted.add(assignment);
        }
    }

    private void applyReassignment(ReassignmentStarted change) {
        require(change.getBrokersCount() > 0, "group " + change.getGroupId() + " has an empty target assignment");
        PartitionAssignment before = partitionOf(new RaftGroupId(change.getGroupId()));
        change(
                before,
                before.partition().withTarget(change.getBrokersList(), image().placedReplicas(before.partition())));
    }

    private void applyReplicas(ReplicasChanged changed) {
        require(changed.getReplicasCount() > 0, "group " + changed.getGroupId() + " is left without replicas");
        PartitionAssignment before = partitionOf(new RaftGroupId(changed.getGroupId()));
        change(before, before.partition().withReplicas(Ids.replicas(changed.getReplicasList())));
    }

    private void applyRestoreFinished(UUID topicId) {
        for (PartitionImage partition : topicOf(topicId).partitions()) {
            change(partitionOf(partition.group()), partition.withoutRestoreSource());
        }
    }

    private void applyTruncation(PartitionTruncated record) {
        PartitionAssignment before = partitionOf(new RaftGroupId(record.getGroupId()));
        change(before, before.partition().withTruncation(LogTruncation.of(record.getTruncation())));
    }

    private void change(PartitionAssignment before, PartitionImage partition) {
        List<ReplicaId> placedBefore = image().placedReplicas(before.partition());
        copyTopicsOnWrite();
        TopicImage topic = topicOf(before.topicId());
        topics.put(topic.name(), topic.withChanged(partition));
        PartitionAssignment after = new PartitionAssignment(before.topic(), before.topicId(), partition);
        partitions.put(partition.group(), after);
        addReplicaChange(after, placedBefore);
    }

    private void addReplicaChange(PartitionAssignment after, List<ReplicaId> placedBefore) {
        replicaChanges.add(ReplicaSetChange.between(after, placedBefore, image().placedReplicas(after.partition())));
    }

    private PartitionAssignment partitionOf(RaftGroupId group) {
        PartitionAssignment assignment = partitions.get(group);
        if (assignment == null) {
            throw new IllegalStateException("the metadata log names the unknown group " + group);
        }
        return assignment;
    }

    private void applyProducerIds(ProducerIdsAllocated ids) {
        require(
                ids.getFirstProducerId() >= nextProducerId && ids.getCount() > 0,
                "producer ids from " + ids.getFirstProducerId() + " were already allocated");
        nextProducerId = ids.getFirstProducerId() + ids.getCount();
    }

    /**
     * Lost metadata entries may have allocated ids that surviving partitions and clients still use. A reused producer
     * id would make new records look like duplicates. The gap grows with each recovery, in case the previous recovery's
     * record was lost as well.
     */
    private void applyFence(List<ReplicaId> directories) {
        fenced = new TreeSet<>(fenced);
        fenced.addAll(directories);
        nextGroupId += fenced.size() * SKIPPED_GROUP_IDS;
        nextProducerId += fenced.size() * SKIPPED_PRODUCER_IDS;
        recoveredProducerId = nextProducerId;
    }

    private TopicImage topicOf(UUID topicId) {
        String name = topicNames.get(topicId);
        TopicImage topic = name == null ? null : topics.get(name);
        if (topic == null) {
            throw new IllegalStateException("the metadata log names the unknown topic id " + topicId);
        }
        return topic;
    }

    private void copyBrokersOnWrite() {
        if (!brokersCopied) {
            brokersCopied = true;
            brokers = new TreeMap<>(brokers);
        }
    }

    private void copyTopicsOnWrite() {
        if (!topicsCopied) {
            topicsCopied = true;
            topics = new TreeMap<>(topics);
            topicNames = new TreeMap<>(topicNames);
            partitions = new TreeMap<>(partitions);
        }
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException("inconsistent metadata log: " + message);
        }
    }
}
