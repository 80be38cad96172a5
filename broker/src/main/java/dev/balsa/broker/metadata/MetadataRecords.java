package dev.balsa.broker.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.BrokerUnregistered;
import dev.balsa.proto.internal.v1.ConfigsChanged;
import dev.balsa.proto.internal.v1.DirectoriesFenced;
import dev.balsa.proto.internal.v1.FeatureLevelRaised;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.MirrorChanged;
import dev.balsa.proto.internal.v1.OwnershipAdvanced;
import dev.balsa.proto.internal.v1.PartitionTruncated;
import dev.balsa.proto.internal.v1.ProducerIdsAllocated;
import dev.balsa.proto.internal.v1.QueueDeleted;
import dev.balsa.proto.internal.v1.ReassignmentStarted;
import dev.balsa.proto.internal.v1.ReplicasChanged;
import dev.balsa.proto.internal.v1.ReplicationFactorChanged;
import dev.balsa.proto.internal.v1.RestoreFinished;
import dev.balsa.proto.internal.v1.TieredTopicChanged;
import dev.balsa.proto.internal.v1.TopicConfigured;
import dev.balsa.proto.internal.v1.TopicCreated;
import dev.balsa.proto.internal.v1.TopicDeleted;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;

/**
 * Builds and parses the records of the metadata log. {@code metadata_log.proto} describes each of them, and
 * {@link ImageBuilder} applies them. Records carry all chosen ids and placements, so replay is deterministic.
 */
public final class MetadataRecords {
    private MetadataRecords() {}

    public static MetadataRecord brokerRegistered(BrokerRegistration registration) {
        return MetadataRecord.newBuilder()
                .setBrokerRegistered(registration.toMessage())
                .build();
    }

    public static MetadataRecord brokerUnregistered(int brokerId) {
        return MetadataRecord.newBuilder()
                .setBrokerUnregistered(BrokerUnregistered.newBuilder().setBrokerId(brokerId))
                .build();
    }

    public static MetadataRecord topicCreated(
            String name, UUID topicId, int replicationFactor, SortedMap<String, String> configs) {
        return MetadataRecord.newBuilder()
                .setTopicCreated(TopicCreated.newBuilder()
                        .setName(name)
                        .setTopicId(Ids.toMessage(topicId))
                        .setReplicationFactor(replicationFactor)
                        .putAllConfigs(configs))
                .build();
    }

    /** Creates a topic that may be the copy of another one. */
    public static MetadataRecord topicCreated(
            String name, UUID topicId, UUID originId, int replicationFactor, SortedMap<String, String> configs) {
        MetadataRecord.Builder record = topicCreated(name, topicId, replicationFactor, configs).toBuilder();
        if (!originId.equals(topicId)) {
            record.getTopicCreatedBuilder().setOriginId(Ids.toMessage(originId));
        }
        return record.build();
    }

    /** Returns the row of a topic in a stored image. */
    public static MetadataRecord storedTopic(TopicImage topic) {
        MetadataRecord.Builder record =
                topicCreated(topic.name(), topic.id(), topic.originId(), topic.replicationFactor(), topic.configs())
                        .toBuilder();
        Optional.ofNullable(topic.mirror()).ifPresent(record.getTopicCreatedBuilder()::setMirror);
        return record.build();
    }

    public static MetadataRecord mirrorChanged(UUID topicId, MirrorLink link) {
        return MetadataRecord.newBuilder()
                .setMirrorChanged(MirrorChanged.newBuilder()
                        .setTopicId(Ids.toMessage(topicId))
                        .setMirror(link))
                .build();
    }

    public static MetadataRecord topicConfigured(UUID topicId, SortedMap<String, String> configs) {
        return MetadataRecord.newBuilder()
                .setTopicConfigured(TopicConfigured.newBuilder()
                        .setTopicId(Ids.toMessage(topicId))
                        .putAllConfigs(configs))
                .build();
    }

    public static MetadataRecord replicationFactorChanged(UUID topicId, int replicationFactor) {
        return MetadataRecord.newBuilder()
                .setReplicationFactorChanged(ReplicationFactorChanged.newBuilder()
                        .setTopicId(Ids.toMessage(topicId))
                        .setReplicationFactor(replicationFactor))
                .build();
    }

    public static MetadataRecord topicDeleted(UUID topicId) {
        return MetadataRecord.newBuilder()
                .setTopicDeleted(TopicDeleted.newBuilder().setTopicId(Ids.toMessage(topicId)))
                .build();
    }

    public static MetadataRecord partitionCreated(UUID topicId, PartitionImage partition) {
        return MetadataRecord.newBuilder()
                .setPartitionCreated(partition.toMessage(topicId))
                .build();
    }

    public static MetadataRecord reassignmentStarted(RaftGroupId group, List<Integer> brokers) {
        return MetadataRecord.newBuilder()
                .setReassignmentStarted(ReassignmentStarted.newBuilder()
                        .setGroupId(group.value())
                        .addAllBrokers(brokers))
                .build();
    }

    public static MetadataRecord replicasChanged(RaftGroupId group, List<ReplicaId> replicas) {
        return MetadataRecord.newBuilder()
                .setReplicasChanged(
                        ReplicasChanged.newBuilder().setGroupId(group.value()).addAllReplicas(Ids.toMessages(replicas)))
                .build();
    }

    public static MetadataRecord partitionTruncated(RaftGroupId group, LogTruncation truncation) {
        return MetadataRecord.newBuilder()
                .setPartitionTruncated(PartitionTruncated.newBuilder()
                        .setGroupId(group.value())
                        .setTruncation(truncation.toMessage()))
                .build();
    }

    public static MetadataRecord configsChanged(ConfigScope scope, SortedMap<String, String> configs) {
        return MetadataRecord.newBuilder()
                .setConfigsChanged(ConfigsChanged.newBuilder()
                        .setType(scope.type().name())
                        .setName(scope.name())
                        .putAllConfigs(configs))
                .build();
    }

    public static MetadataRecord producerIdsAllocated(long firstProducerId, int count, int brokerId) {
        return MetadataRecord.newBuilder()
                .setProducerIdsAllocated(ProducerIdsAllocated.newBuilder()
                        .setFirstProducerId(firstProducerId)
                        .setCount(count)
                        .setBrokerId(brokerId))
                .build();
    }

    public static MetadataRecord featureLevelRaised(int level) {
        return MetadataRecord.newBuilder()
                .setFeatureLevelRaised(FeatureLevelRaised.newBuilder().setLevel(level))
                .build();
    }

    public static MetadataRecord directoriesFenced(List<ReplicaId> directories) {
        return MetadataRecord.newBuilder()
                .setDirectoriesFenced(DirectoriesFenced.newBuilder().addAllDirectories(Ids.toMessages(directories)))
                .build();
    }

    public static MetadataRecord membershipChanged(ClusterMembership membership) {
        return MetadataRecord.newBuilder()
                .setMembershipChanged(membership.toMessage())
                .build();
    }

    public static MetadataRecord securityChanged(SecurityEntry entry, boolean isRemoved) {
        return MetadataRecord.newBuilder()
                .setSecurityChanged(SecurityRecordCodec.encode(entry).setRemoved(isRemoved))
                .build();
    }

    public static MetadataRecord backupsChanged(BackupState state) {
        return MetadataRecord.newBuilder().setBackupsChanged(state.toMessage()).build();
    }

    public static MetadataRecord restoreFinished(UUID topicId) {
        return MetadataRecord.newBuilder()
                .setRestoreFinished(RestoreFinished.newBuilder().setTopicId(Ids.toMessage(topicId)))
                .build();
    }

    public static MetadataRecord tieredTopicChanged(UUID topicId, boolean isRemoved) {
        return MetadataRecord.newBuilder()
                .setTieredTopicChanged(TieredTopicChanged.newBuilder()
                        .setTopicId(Ids.toMessage(topicId))
                        .setRemoved(isRemoved))
                .build();
    }

    public static MetadataRecord ownershipAdvanced(OwnershipEpoch epoch) {
        return MetadataRecord.newBuilder()
                .setOwnershipAdvanced(OwnershipAdvanced.newBuilder()
                        .setSequence(epoch.sequence())
                        .setToken(epoch.token())
                        .setFencedDirectories(epoch.fencedDirectories()))
                .build();
    }

    public static MetadataRecord queueCreated(QueueImage queue) {
        return MetadataRecord.newBuilder().setQueueCreated(queue.toMessage()).build();
    }

    public static MetadataRecord queueDeleted(long queueId) {
        return MetadataRecord.newBuilder()
                .setQueueDeleted(QueueDeleted.newBuilder().setQueueId(queueId))
                .build();
    }

    /** Returns the user, ACL or quota of a record, or nothing for a record of another type. */
    public static Optional<SecurityEntry> securityEntry(MetadataRecord record) {
        return record.hasSecurityChanged()
                ? Optional.of(SecurityRecordCodec.decode(record.getSecurityChanged()))
                : Optional.empty();
    }

    /** @throws MetadataFormatException if the bytes are not a {@linkplain #validate valid} record */
    public static MetadataRecord parse(ByteBuffer bytes) throws MetadataFormatException {
        try {
            MetadataRecord record = MetadataRecord.parseFrom(bytes);
            validate(record);
            return record;
        } catch (InvalidProtocolBufferException e) {
            throw new MetadataFormatException("cannot parse a metadata record: " + e.getMessage());
        }
    }

    /** @throws MetadataFormatException if the record has a type or a value that this version does not know */
    public static void validate(MetadataRecord record) throws MetadataFormatException {
        try {
            switch (record.getTypeCase()) {
                case PARTITION_CREATED ->
                    checkGroupId(record.getPartitionCreated().getGroupId());
                case REASSIGNMENT_STARTED ->
                    checkGroupId(record.getReassignmentStarted().getGroupId());
                case REPLICAS_CHANGED ->
                    checkGroupId(record.getReplicasChanged().getGroupId());
                case PARTITION_TRUNCATED ->
                    checkGroupId(record.getPartitionTruncated().getGroupId());
                case CONFIGS_CHANGED -> ConfigScope.of(record.getConfigsChanged());
                case SECURITY_CHANGED -> SecurityRecordCodec.decode(record.getSecurityChanged());
                case TYPE_NOT_SET ->
                    throw new MetadataFormatException(
                            "the metadata log contains an unknown record type; run a newer version");
                default -> {}
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new MetadataFormatException(
                    "a metadata record has an unknown value (" + e.getMessage() + "); run a newer version");
        }
    }

    private static void checkGroupId(long id) throws MetadataFormatException {
        if (id <= 0) {
            throw new MetadataFormatException("a partition has the invalid group id " + id);
        }
    }
}
