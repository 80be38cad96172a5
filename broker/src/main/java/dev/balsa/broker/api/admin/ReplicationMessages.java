package dev.balsa.broker.api.admin;

import dev.balsa.broker.cluster.health.BrokerReport;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.cluster.health.TopicHealth;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.proto.v1.DescribeReplicationResponse;
import dev.balsa.proto.v1.PartitionReplication;
import dev.balsa.proto.v1.TopicReplication;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Converts the health of topics and partitions to {@code balsa.v1} messages. */
final class ReplicationMessages {
    static final int MAX_TOPICS_BYTES = 2 << 20;
    /** The tag and length of a nested message, at most. */
    private static final int FRAMING_BYTES = 5;

    private ReplicationMessages() {}

    static DescribeReplicationResponse replication(TopicHealth topic) {
        return DescribeReplicationResponse.newBuilder()
                .addAllPartitions(partitions(topic.image(), topic.partitions()))
                .build();
    }

    /** Summaries have the first claim on {@link #MAX_TOPICS_BYTES}. A topic lists all of its partitions or none. */
    static List<TopicReplication> topics(ClusterHealth health, boolean includePartitions) {
        Map<String, List<PartitionHealth>> byTopic = health.partitions().stream()
                .collect(Collectors.groupingBy(partition -> partition.id().topic()));
        List<TopicImage> ordered = health.image().topics().values().stream()
                .sorted(Comparator.comparing((TopicImage topic) -> TopicName.isInternal(topic.name()))
                        .thenComparing(TopicImage::name))
                .toList();
        List<TopicReplication> topics = new ArrayList<>();
        int freeBytes = MAX_TOPICS_BYTES;
        for (TopicImage topic : ordered) {
            TopicReplication summary = summary(health.image(), topic, byTopic.getOrDefault(topic.name(), List.of()));
            freeBytes -= summary.getSerializedSize() + FRAMING_BYTES;
            if (freeBytes < 0) {
                return topics;
            }
            topics.add(summary);
        }
        for (int i = 0; includePartitions && i < topics.size(); i++) {
            TopicReplication summary = topics.get(i);
            TopicReplication full = summary.toBuilder()
                    .addAllPartitions(partitions(health.image(), byTopic.getOrDefault(summary.getName(), List.of())))
                    .build();
            int addedBytes = full.getSerializedSize() - summary.getSerializedSize();
            if (addedBytes <= freeBytes) {
                freeBytes -= addedBytes;
                topics.set(i, full);
            }
        }
        return topics;
    }

    private static TopicReplication summary(MetadataImage image, TopicImage topic, List<PartitionHealth> partitions) {
        return TopicReplication.newBuilder()
                .setName(topic.name())
                .setInternal(TopicName.isInternal(topic.name()))
                .setPartitionCount(partitions.size())
                .setReplicationFactor(topic.replicationFactor())
                .setTargetReplicationFactor(image.membership().resizing().getOrDefault(topic.id(), 0))
                .setLeaderlessPartitions((int)
                        partitions.stream().filter(one -> !one.hasLeader()).count())
                .setUnderReplicatedPartitions((int) partitions.stream()
                        .filter(PartitionHealth::isUnderReplicated)
                        .count())
                .setSizeBytes(partitions.stream()
                        .mapToLong(one -> Math.max(0, one.sizeBytes()))
                        .sum())
                .setRecords(partitions.stream()
                        .mapToLong(one -> Math.max(0, one.highWatermark() - one.logStartOffset()))
                        .sum())
                .build();
    }

    private static List<PartitionReplication> partitions(MetadataImage image, List<PartitionHealth> partitions) {
        return partitions.stream().map(one -> partition(image, one)).toList();
    }

    static PartitionReplication partition(MetadataImage image, PartitionHealth partition) {
        PartitionReplication.Builder wire = PartitionReplication.newBuilder()
                .setPartition(partition.id().partition())
                .setLeaderId(partition.leaderId())
                .setLeaderEpoch(partition.term())
                .setLogStartOffset(partition.logStartOffset())
                .setHighWatermark(partition.highWatermark())
                .setSizeBytes(partition.sizeBytes());
        for (PartitionHealth.Replica replica : partition.replicas()) {
            wire.addReplicasBuilder()
                    .setBrokerId(replica.id().brokerId())
                    .setState(replica.state().name())
                    .setMatchIndex(replica.matchIndex())
                    .setLagEntries(replica.lagEntries())
                    .setLastContactMs(replica.lastContactMs());
        }
        TopicImage topic = image.topic(partition.id().topic());
        TieringStatus tiering = partition.tiering();
        if (tiering.remoteSegments() > 0 || (topic != null && topic.isTiered())) {
            boolean isKnown = partition.highWatermark() != BrokerReport.UNKNOWN;
            wire.getTieringBuilder()
                    .setLocalStartOffset(
                            isKnown
                                    ? Math.max(tiering.localStartOffset(), partition.logStartOffset())
                                    : BrokerReport.UNKNOWN)
                    .setRemoteBytes(isKnown ? tiering.remoteBytes() : BrokerReport.UNKNOWN)
                    .setUploadLagBytes(partition.hasLeader() ? tiering.uploadLagBytes() : BrokerReport.UNKNOWN);
        }
        PartitionImage assignment =
                topic == null ? null : topic.partitions().get(partition.id().partition());
        if (assignment != null && assignment.isReassigning()) {
            wire.getReassignmentBuilder()
                    .addAllFromBrokers(assignment.currentBrokers())
                    .addAllToBrokers(assignment.target())
                    .setPercentCopied(partition.percentCopied().orElse(BrokerReport.UNKNOWN));
        }
        return wire.build();
    }
}
