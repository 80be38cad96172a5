package dev.balsa.broker.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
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
import dev.balsa.proto.internal.v1.MembershipChanged;
import dev.balsa.proto.internal.v1.PlacedReplica;
import dev.balsa.proto.internal.v1.QueueCreated;
import dev.balsa.proto.internal.v1.StoredLogCut;
import dev.balsa.proto.internal.v1.TopicConfig;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** Serializes metadata records; see {@code metadata_log.proto}. */
public final class MetadataRecordCodec {

    private MetadataRecordCodec() {}

    public static byte[] encode(MetadataRecord record) {
        return toMessage(record).toByteArray();
    }

    /** @throws MetadataFormatException if the record is malformed or from a newer version */
    public static MetadataRecord decode(ByteBuffer bytes) throws MetadataFormatException {
        dev.balsa.proto.internal.v1.MetadataFact message;
        try {
            message = dev.balsa.proto.internal.v1.MetadataFact.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new MetadataFormatException("cannot parse a metadata record: " + e.getMessage());
        }
        return switch (message.getTypeCase()) {
            case PARTITION_CUT ->
                new MetadataRecord.PartitionCut(
                        group(message.getPartitionCut().getGroupId()),
                        cut(message.getPartitionCut().getCut()));
            case BROKER_REGISTERED -> broker(message.getBrokerRegistered());
            case TOPIC_CREATED -> topic(message.getTopicCreated());
            case TOPIC_CONFIGURED -> configured(message.getTopicConfigured());
            case CONFIGS_CHANGED -> configsChanged(message.getConfigsChanged());
            case RESTORE_FINISHED ->
                new MetadataRecord.RestoreFinished(new UUID(
                        message.getRestoreFinished().getTopicIdHigh(),
                        message.getRestoreFinished().getTopicIdLow()));
            case PARTITION_CREATED -> partition(message.getPartitionCreated());
            case TOPIC_DELETED ->
                new TopicDeleted(new UUID(
                        message.getTopicDeleted().getTopicIdHigh(),
                        message.getTopicDeleted().getTopicIdLow()));
            case PRODUCER_IDS_ALLOCATED -> producerIds(message.getProducerIdsAllocated());
            case PARTITION_MOVE_DECIDED ->
                new ReassignmentStarted(
                        group(message.getPartitionMoveDecided().getGroupId()),
                        message.getPartitionMoveDecided().getBrokersList());
            case REPLICAS_CHANGED ->
                new ReplicasChanged(
                        group(message.getReplicasChanged().getGroupId()),
                        replicas(message.getReplicasChanged().getReplicasList()));
            case FEATURE_LEVEL_RAISED ->
                new FeatureLevelRaised(message.getFeatureLevelRaised().getLevel());
            case DIRECTORIES_FENCED ->
                new DirectoriesFenced(replicas(message.getDirectoriesFenced().getDirectoriesList()));
            case MEMBERSHIP_CHANGED -> new MetadataRecord.MembershipChanged(membership(message.getMembershipChanged()));
            case BACKUPS_CHANGED -> new MetadataRecord.BackupsChanged(BackupState.of(message.getBackupsChanged()));
            case TIERED_TOPIC_CHANGED ->
                new MetadataRecord.TieredTopicChanged(
                        new UUID(
                                message.getTieredTopicChanged().getTopicIdHigh(),
                                message.getTieredTopicChanged().getTopicIdLow()),
                        message.getTieredTopicChanged().getRemoved());
            case STORE_CLAIMED ->
                new MetadataRecord.StoreClaimed(new StoreClaim(
                        message.getStoreClaimed().getSequence(),
                        message.getStoreClaimed().getToken(),
                        message.getStoreClaimed().getFencedDirectories()));
            case BROKER_UNREGISTERED ->
                new MetadataRecord.BrokerUnregistered(
                        message.getBrokerUnregistered().getBrokerId());
            case REPLICATION_FACTOR_CHANGED ->
                new MetadataRecord.ReplicationFactorChanged(
                        new UUID(
                                message.getReplicationFactorChanged().getTopicIdHigh(),
                                message.getReplicationFactorChanged().getTopicIdLow()),
                        message.getReplicationFactorChanged().getReplicationFactor());
            case SECURITY_CHANGED -> SecurityRecordCodec.decode(message.getSecurityChanged());
            case QUEUE_CREATED -> new MetadataRecord.QueueCreated(queue(message.getQueueCreated()));
            case QUEUE_DELETED ->
                new MetadataRecord.QueueDeleted(message.getQueueDeleted().getQueueId());
            case TYPE_NOT_SET ->
                throw new MetadataFormatException(
                        "the metadata log contains an unknown record type; run a newer version");
        };
    }

    private static dev.balsa.proto.internal.v1.MetadataFact toMessage(MetadataRecord record) {
        var message = dev.balsa.proto.internal.v1.MetadataFact.newBuilder();
        switch (record) {
            case BrokerRegistered registered -> message.setBrokerRegistered(toMessage(registered.registration()));
            case TopicCreated topic -> message.setTopicCreated(toMessage(topic));
            case TopicConfigured topic ->
                message.getTopicConfiguredBuilder()
                        .setTopicIdHigh(topic.topicId().getMostSignificantBits())
                        .setTopicIdLow(topic.topicId().getLeastSignificantBits())
                        .addAllConfigs(toMessages(topic.configs()));
            case MetadataRecord.ConfigsChanged(ConfigScope scope, SortedMap<String, String> configs) ->
                message.getConfigsChangedBuilder()
                        .setType(scope.type().name())
                        .setName(scope.name())
                        .addAllConfigs(toMessages(configs));
            case PartitionCreated partition -> message.setPartitionCreated(toMessage(partition));
            case MetadataRecord.RestoreFinished(UUID topicId) ->
                message.getRestoreFinishedBuilder()
                        .setTopicIdHigh(topicId.getMostSignificantBits())
                        .setTopicIdLow(topicId.getLeastSignificantBits());
            case TopicDeleted topic ->
                message.getTopicDeletedBuilder()
                        .setTopicIdHigh(topic.topicId().getMostSignificantBits())
                        .setTopicIdLow(topic.topicId().getLeastSignificantBits());
            case ProducerIdsAllocated ids ->
                message.getProducerIdsAllocatedBuilder()
                        .setFirstProducerId(ids.firstProducerId())
                        .setCount(ids.count())
                        .setBrokerId(ids.brokerId());
            case ReassignmentStarted started ->
                message.getPartitionMoveDecidedBuilder()
                        .setGroupId(started.group().value())
                        .addAllBrokers(started.brokers());
            case FeatureLevelRaised raised ->
                message.getFeatureLevelRaisedBuilder().setLevel(raised.level());
            case DirectoriesFenced fenced ->
                message.getDirectoriesFencedBuilder()
                        .addAllDirectories(fenced.directories().stream()
                                .map(MetadataRecordCodec::toMessage)
                                .toList());
            case MetadataRecord.PartitionCut cut -> {
                message.getPartitionCutBuilder().setGroupId(cut.group().value()).setCut(toMessage(cut.cut()));
            }
            case MetadataRecord.MembershipChanged changed ->
                message.setMembershipChanged(toMessage(changed.membership()));
            case MetadataRecord.BackupsChanged changed ->
                message.setBackupsChanged(changed.state().toMessage());
            case MetadataRecord.TieredTopicChanged changed ->
                message.getTieredTopicChangedBuilder()
                        .setTopicIdHigh(changed.topicId().getMostSignificantBits())
                        .setTopicIdLow(changed.topicId().getLeastSignificantBits())
                        .setRemoved(changed.isRemoved());
            case MetadataRecord.StoreClaimed(StoreClaim claim) ->
                message.getStoreClaimedBuilder()
                        .setSequence(claim.sequence())
                        .setToken(claim.token())
                        .setFencedDirectories(claim.fencedDirectories());
            case MetadataRecord.BrokerUnregistered gone ->
                message.getBrokerUnregisteredBuilder().setBrokerId(gone.brokerId());
            case MetadataRecord.ReplicationFactorChanged changed ->
                message.getReplicationFactorChangedBuilder()
                        .setTopicIdHigh(changed.topicId().getMostSignificantBits())
                        .setTopicIdLow(changed.topicId().getLeastSignificantBits())
                        .setReplicationFactor(changed.replicationFactor());
            case MetadataRecord.SecurityChanged changed ->
                message.setSecurityChanged(SecurityRecordCodec.encode(changed));
            case MetadataRecord.QueueCreated(QueueImage queue) -> message.setQueueCreated(toMessage(queue));
            case MetadataRecord.QueueDeleted(long queueId) ->
                message.getQueueDeletedBuilder().setQueueId(queueId);
            case ReplicasChanged changed -> {
                var changedMessage = message.getReplicasChangedBuilder()
                        .setGroupId(changed.group().value());
                changed.replicas().forEach(replica -> changedMessage.addReplicas(toMessage(replica)));
            }
        }
        return message.build();
    }

    private static dev.balsa.proto.internal.v1.BrokerRegistered toMessage(BrokerRegistration broker) {
        return dev.balsa.proto.internal.v1.BrokerRegistered.newBuilder()
                .setBrokerId(broker.id())
                .setIncarnationHigh(broker.incarnation().getMostSignificantBits())
                .setIncarnationLow(broker.incarnation().getLeastSignificantBits())
                .setEndpoint(broker.endpoint())
                .setPeerEndpoint(broker.peerEndpoint())
                .setRack(broker.rack())
                .setControllerOnly(broker.controllerOnly())
                .setMinFeatureLevel(broker.features().min())
                .setMaxFeatureLevel(broker.features().max())
                .setKafkaEndpoint(broker.kafkaEndpoint())
                .addAllTopicDefaults(toMessages(broker.topicDefaults()))
                .build();
    }

    private static dev.balsa.proto.internal.v1.TopicCreated toMessage(TopicCreated topic) {
        return dev.balsa.proto.internal.v1.TopicCreated.newBuilder()
                .setName(topic.name())
                .setTopicIdHigh(topic.topicId().getMostSignificantBits())
                .setTopicIdLow(topic.topicId().getLeastSignificantBits())
                .setReplicationFactor(topic.replicationFactor())
                .addAllConfigs(toMessages(topic.configs()))
                .build();
    }

    private static List<TopicConfig> toMessages(Map<String, String> configs) {
        return configs.entrySet().stream()
                .map(config -> TopicConfig.newBuilder()
                        .setKey(config.getKey())
                        .setValue(config.getValue())
                        .build())
                .toList();
    }

    private static dev.balsa.proto.internal.v1.PartitionCreated toMessage(PartitionCreated created) {
        PartitionImage partition = created.partition();
        var message = dev.balsa.proto.internal.v1.PartitionCreated.newBuilder()
                .setTopicIdHigh(created.topicId().getMostSignificantBits())
                .setTopicIdLow(created.topicId().getLeastSignificantBits())
                .setPartition(partition.partition())
                .setGroupId(partition.group().value());
        partition.replicas().forEach(replica -> message.addReplicas(toMessage(replica)));
        message.addAllTarget(partition.target()).setDecisions(partition.assignmentEpoch());
        partition.leaving().forEach(replica -> message.addLeaving(toMessage(replica)));
        partition.cuts().forEach(cut -> message.addCuts(toMessage(cut)));
        partition
                .restoreSource()
                .ifPresent(source -> message.getRestoreSourceBuilder()
                        .setKey(source.key())
                        .setSizeBytes(source.sizeBytes())
                        .setChecksum(source.checksum()));
        return message.build();
    }

    private static QueueCreated toMessage(QueueImage queue) {
        return QueueCreated.newBuilder()
                .setQueueId(queue.id())
                .setGroup(queue.group())
                .setTopicIdHigh(queue.topicId().getMostSignificantBits())
                .setTopicIdLow(queue.topicId().getLeastSignificantBits())
                .addAllStartOffsets(queue.startOffsets())
                .setRedrive(queue.isRedrive())
                .build();
    }

    private static StoredLogCut toMessage(LogCut cut) {
        return StoredLogCut.newBuilder()
                .setTerm(cut.term())
                .setEndOffset(cut.endOffset())
                .build();
    }

    private static QueueImage queue(QueueCreated message) {
        return new QueueImage(
                message.getQueueId(),
                message.getGroup(),
                new UUID(message.getTopicIdHigh(), message.getTopicIdLow()),
                message.getStartOffsetsList(),
                message.getRedrive());
    }

    private static LogCut cut(StoredLogCut message) {
        return new LogCut(message.getTerm(), message.getEndOffset());
    }

    private static PlacedReplica toMessage(ReplicaId replica) {
        return PlacedReplica.newBuilder()
                .setBrokerId(replica.brokerId())
                .setIncarnationHigh(replica.incarnation().getMostSignificantBits())
                .setIncarnationLow(replica.incarnation().getLeastSignificantBits())
                .build();
    }

    private static MetadataRecord broker(dev.balsa.proto.internal.v1.BrokerRegistered message) {
        return new BrokerRegistered(new BrokerRegistration(
                message.getBrokerId(),
                new UUID(message.getIncarnationHigh(), message.getIncarnationLow()),
                message.getEndpoint(),
                message.getPeerEndpoint(),
                message.getRack(),
                message.getControllerOnly(),
                new FeatureRange(message.getMinFeatureLevel(), message.getMaxFeatureLevel()),
                message.getKafkaEndpoint(),
                configs(message.getTopicDefaultsList())));
    }

    private static MetadataRecord topic(dev.balsa.proto.internal.v1.TopicCreated message) {
        return new TopicCreated(
                message.getName(),
                new UUID(message.getTopicIdHigh(), message.getTopicIdLow()),
                message.getReplicationFactor(),
                configs(message.getConfigsList()));
    }

    private static MetadataRecord configured(dev.balsa.proto.internal.v1.TopicConfigured message) {
        return new TopicConfigured(
                new UUID(message.getTopicIdHigh(), message.getTopicIdLow()), configs(message.getConfigsList()));
    }

    private static MetadataRecord configsChanged(dev.balsa.proto.internal.v1.ConfigsChanged message)
            throws MetadataFormatException {
        try {
            var scope = new ConfigScope(ConfigScope.Type.valueOf(message.getType()), message.getName());
            return new MetadataRecord.ConfigsChanged(scope, configs(message.getConfigsList()));
        } catch (IllegalArgumentException e) {
            throw new MetadataFormatException("the metadata log has options of the unknown type " + message.getType());
        }
    }

    private static SortedMap<String, String> configs(List<TopicConfig> messages) {
        SortedMap<String, String> configs = new TreeMap<>();
        messages.forEach(config -> configs.put(config.getKey(), config.getValue()));
        return configs;
    }

    private static MetadataRecord partition(dev.balsa.proto.internal.v1.PartitionCreated message)
            throws MetadataFormatException {
        return new PartitionCreated(
                new UUID(message.getTopicIdHigh(), message.getTopicIdLow()),
                new PartitionImage(
                        message.getPartition(),
                        group(message.getGroupId()),
                        replicas(message.getReplicasList()),
                        message.getTargetList(),
                        replicas(message.getLeavingList()),
                        message.getDecisions(),
                        message.getCutsList().stream()
                                .map(MetadataRecordCodec::cut)
                                .toList(),
                        restoreSource(message)));
    }

    private static Optional<RestoreSource> restoreSource(dev.balsa.proto.internal.v1.PartitionCreated message) {
        var source = message.getRestoreSource();
        return message.hasRestoreSource()
                ? Optional.of(new RestoreSource(source.getKey(), source.getSizeBytes(), source.getChecksum()))
                : Optional.empty();
    }

    private static List<ReplicaId> replicas(List<PlacedReplica> messages) {
        return messages.stream()
                .map(replica -> new ReplicaId(
                        replica.getBrokerId(), new UUID(replica.getIncarnationHigh(), replica.getIncarnationLow())))
                .toList();
    }

    private static RaftGroupId group(long id) throws MetadataFormatException {
        if (id <= 0) {
            throw new MetadataFormatException("a partition has the invalid group id " + id);
        }
        return new RaftGroupId(id);
    }

    private static MetadataRecord producerIds(dev.balsa.proto.internal.v1.ProducerIdsAllocated message) {
        return new ProducerIdsAllocated(message.getFirstProducerId(), message.getCount(), message.getBrokerId());
    }

    private static MembershipChanged toMessage(ClusterMembership membership) {
        MembershipChanged.Builder message = MembershipChanged.newBuilder()
                .addAllControllers(membership.controllers())
                .addAllDrained(membership.brokersIn(BrokerState.DRAINED))
                .addAllDecommissioning(membership.brokersIn(BrokerState.DECOMMISSIONING))
                .setRebalancing(membership.rebalancing())
                .setThrottleBytesPerSecond(membership.throttleBytesPerSecond());
        membership.decommissioned().forEach(directory -> message.addDecommissioned(toMessage(directory)));
        membership
                .resizing()
                .forEach((id, factor) ->
                        message.addResizingBuilder().setTopicId(id.toString()).setReplicationFactor(factor));
        membership.fixedSize().forEach(id -> message.addFixedSize(id.toString()));
        return message.build();
    }

    private static ClusterMembership membership(MembershipChanged message) throws MetadataFormatException {
        SortedMap<Integer, BrokerState> states = new TreeMap<>();
        message.getDrainedList().forEach(id -> states.put(id, BrokerState.DRAINED));
        message.getDecommissioningList().forEach(id -> states.put(id, BrokerState.DECOMMISSIONING));
        SortedMap<UUID, Integer> resizing = new TreeMap<>();
        SortedSet<UUID> fixedSize = new TreeSet<>();
        try {
            message.getResizingList()
                    .forEach(topic -> resizing.put(UUID.fromString(topic.getTopicId()), topic.getReplicationFactor()));
            message.getFixedSizeList().forEach(id -> fixedSize.add(UUID.fromString(id)));
        } catch (IllegalArgumentException e) {
            throw new MetadataFormatException("a membership record has an invalid topic id: " + e.getMessage());
        }
        return new ClusterMembership(
                message.getControllersList(),
                states,
                new TreeSet<>(replicas(message.getDecommissionedList())),
                message.getRebalancing(),
                resizing,
                fixedSize,
                message.getThrottleBytesPerSecond());
    }
}
