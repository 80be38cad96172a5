package dev.balsa.broker.metadata;

import dev.balsa.broker.metadata.MetadataRecord.BrokerRegistered;
import dev.balsa.broker.metadata.MetadataRecord.DirectoriesFenced;
import dev.balsa.broker.metadata.MetadataRecord.FeatureLevelRaised;
import dev.balsa.broker.metadata.MetadataRecord.PartitionCreated;
import dev.balsa.broker.metadata.MetadataRecord.ProducerIdsAllocated;
import dev.balsa.broker.metadata.MetadataRecord.ReassignmentStarted;
import dev.balsa.broker.metadata.MetadataRecord.ReplicasChanged;
import dev.balsa.broker.metadata.MetadataRecord.TopicConfigured;
import dev.balsa.broker.metadata.MetadataRecord.TopicCreated;
import dev.balsa.broker.metadata.MetadataRecord.TopicDeleted;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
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
    private StoreClaim storeClaim;
    private NavigableSet<UUID> tieredTopics;
    private SecurityImage security;
    private QueuesImage queues;
    private NavigableMap<ConfigScope, MetadataRecord.ConfigsChanged> configs;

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
        this.storeClaim = base.storeClaim();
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
        switch (record) {
            case BrokerRegistered registered -> applyBroker(registered.registration());
            case TopicCreated topic -> applyTopic(topic);
            case TopicConfigured topic -> applyConfigs(topic);
            case MetadataRecord.ConfigsChanged changed -> applyDynamicConfigs(changed);
            case PartitionCreated partition -> applyPartition(partition);
            case TopicDeleted topic -> applyDeletion(topic.topicId());
            case ProducerIdsAllocated ids -> applyProducerIds(ids);
            case ReassignmentStarted change -> applyReassignment(change);
            case ReplicasChanged changed -> applyReplicas(changed);
            case FeatureLevelRaised raised -> featureLevel = Math.max(featureLevel, raised.level());
            case DirectoriesFenced lost -> applyFence(lost.directories());
            case MetadataRecord.PartitionCut cut -> applyCut(cut);
            case MetadataRecord.RestoreFinished finished -> applyRestoreFinished(finished.topicId());
            case MetadataRecord.MembershipChanged changed -> membership = changed.membership();
            case MetadataRecord.BackupsChanged changed -> backups = changed.state();
            case MetadataRecord.TieredTopicChanged changed -> applyTiered(changed);
            case MetadataRecord.StoreClaimed claimed -> storeClaim = claimed.claim();
            case MetadataRecord.BrokerUnregistered gone -> applyUnregistration(gone.brokerId());
            case MetadataRecord.ReplicationFactorChanged changed -> applyReplicationFactor(changed);
            case MetadataRecord.SecurityChanged changed -> applySecurity(changed);
            case MetadataRecord.QueueCreated(QueueImage queue) ->
                queuesToChange().put(queue.id(), queue);
            case MetadataRecord.QueueDeleted(long queueId) -> queuesToChange().remove(queueId);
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
                storeClaim,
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

    private void applySecurity(MetadataRecord.SecurityChanged change) {
        if (changedSecurity == null) {
            changedSecurity = new TreeMap<>(security.entries());
        }
        if (change.isRemoved()) {
            changedSecurity.remove(change.entry().key());
        } else {
            changedSecurity.put(change.entry().key(), change.entry());
        }
    }

    private void applyTiered(MetadataRecord.TieredTopicChanged change) {
        if (!tieredCopied) {
            tieredCopied = true;
            tieredTopics = new TreeSet<>(tieredTopics);
        }
        if (change.isRemoved()) {
            tieredTopics.remove(change.topicId());
        } else {
            tieredTopics.add(change.topicId());
        }
    }

    private void applyUnregistration(int brokerId) {
        copyBrokersOnWrite();
        brokers.remove(brokerId);
        applyDynamicConfigs(new MetadataRecord.ConfigsChanged(ConfigScope.broker(brokerId), new TreeMap<>()));
    }

    private void applyDynamicConfigs(MetadataRecord.ConfigsChanged changed) {
        if (!configsCopied) {
            configsCopied = true;
            configs = new TreeMap<>(configs);
        }
        if (changed.configs().isEmpty()) {
            configs.remove(changed.scope());
        } else {
            configs.put(changed.scope(), changed);
        }
    }

    private void applyReplicationFactor(MetadataRecord.ReplicationFactorChanged record) {
        TopicImage topic = topicOf(record.topicId());
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withReplicationFactor(record.replicationFactor()));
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

    private void applyTopic(TopicCreated topic) {
        require(!topics.containsKey(topic.name()), "topic " + topic.name() + " exists already");
        require(!topicNames.containsKey(topic.topicId()), "topic id " + topic.topicId() + " exists already");
        copyTopicsOnWrite();
        topics.put(
                topic.name(),
                new TopicImage(topic.name(), topic.topicId(), topic.replicationFactor(), topic.configs(), List.of()));
        topicNames.put(topic.topicId(), topic.name());
    }

    private void applyConfigs(TopicConfigured record) {
        TopicImage topic = topicOf(record.topicId());
        copyTopicsOnWrite();
        topics.put(topic.name(), topic.withConfigs(record.configs()));
    }

    private void applyPartition(PartitionCreated record) {
        TopicImage topic = topicOf(record.topicId());
        PartitionImage partition = record.partition();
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
        require(!change.brokers().isEmpty(), change.group() + " has an empty target assignment");
        PartitionAssignment before = partitionOf(change.group());
        change(before, before.partition().withTarget(change.brokers(), image().placedReplicas(before.partition())));
    }

    private void applyReplicas(ReplicasChanged changed) {
        require(!changed.replicas().isEmpty(), changed.group() + " is left without replicas");
        PartitionAssignment before = partitionOf(changed.group());
        change(before, before.partition().withReplicas(changed.replicas()));
    }

    private void applyRestoreFinished(UUID topicId) {
        for (PartitionImage partition : topicOf(topicId).partitions()) {
            change(partitionOf(partition.group()), partition.withoutRestoreSource());
        }
    }

    private void applyCut(MetadataRecord.PartitionCut record) {
        PartitionAssignment before = partitionOf(record.group());
        change(before, before.partition().withCut(record.cut()));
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
                ids.firstProducerId() >= nextProducerId && ids.count() > 0,
                "producer ids from " + ids.firstProducerId() + " were already allocated");
        nextProducerId = ids.firstProducerId() + ids.count();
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
