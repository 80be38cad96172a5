package dev.balsa.client.admin;

import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.CreateTopicResponse;
import dev.balsa.proto.v1.DataDirectoryStatus;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionReplication;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.List;
import java.util.TreeMap;

/** Converts protobuf responses to admin API types. */
final class ResponseMapper {
    private ResponseMapper() {}

    static TopicDescription topic(CreateTopicResponse response) {
        TopicMetadata topic = response.getTopic();
        int replicationFactor =
                topic.getPartitionsCount() == 0 ? 0 : topic.getPartitions(0).getReplicasCount();
        return new TopicDescription(
                topic.getName(),
                topic.getTopicId(),
                replicationFactor,
                new TreeMap<>(response.getConfigsMap()),
                new TreeMap<>(response.getDefaultConfigsMap()),
                partitions(topic),
                response.getWarningsList());
    }

    static TopicDescription topic(GetTopicResponse response) {
        TopicMetadata topic = response.getTopic();
        return new TopicDescription(
                topic.getName(),
                topic.getTopicId(),
                response.getReplicationFactor(),
                new TreeMap<>(response.getConfigsMap()),
                new TreeMap<>(response.getDefaultConfigsMap()),
                partitions(topic),
                List.of());
    }

    private static List<PartitionDescription> partitions(TopicMetadata topic) {
        return topic.getPartitionsList().stream().map(ResponseMapper::partition).toList();
    }

    static PartitionDescription partition(PartitionMetadata partition) {
        return new PartitionDescription(
                partition.getPartition(),
                // An absent leader would read as broker 0, which is a valid id.
                partition.hasLeader() ? partition.getLeader().getLeaderId() : -1,
                partition.getLeader().getLeaderEpoch(),
                partition.getReplicasList(),
                partition.getTargetReplicasList());
    }

    static ClusterDescription cluster(GetClusterResponse response) {
        List<BrokerDescription> brokers = response.getBrokersList().stream()
                .map(broker -> new BrokerDescription(
                        broker.getId(),
                        broker.getEndpoint(),
                        broker.getPeerEndpoint(),
                        broker.getIncarnation(),
                        broker.getAlive(),
                        broker.getControllerVoter(),
                        broker.getLastContactMs(),
                        broker.getLeaders(),
                        broker.getReplicas(),
                        broker.getDisk(),
                        broker.getCorruptRanges(),
                        broker.getRepairedRanges(),
                        broker.getRack(),
                        broker.getState(),
                        broker.getLimitsList().stream()
                                .map(limit -> new BrokerDescription.Limit(
                                        limit.getName(),
                                        limit.getUnit(),
                                        limit.getUsed(),
                                        limit.getMax(),
                                        limit.getRejections(),
                                        limit.getLevel(),
                                        limit.getRemedy(),
                                        limit.getEvictions(),
                                        limit.getHolder(),
                                        limit.getHolderUsed()))
                                .toList()))
                .toList();
        return new ClusterDescription(
                response.getClusterId(),
                response.getControllerId(),
                response.getControllerEpoch(),
                brokers,
                response.getTopics(),
                response.getPartitions(),
                response.getLeaderlessList().stream()
                        .map(PartitionMessages::fromProto)
                        .toList(),
                response.getUnderReplicatedList().stream()
                        .map(PartitionMessages::fromProto)
                        .toList(),
                problems(response.getProblemsList()),
                problems(response.getWarningsList()));
    }

    static List<ClusterDescription.Problem> problems(List<ClusterProblem> problems) {
        return problems.stream()
                .map(problem ->
                        new ClusterDescription.Problem(problem.getKind(), problem.getBrokerId(), problem.getMessage()))
                .toList();
    }

    static ReplicationDescription replication(PartitionReplication partition) {
        return new ReplicationDescription(
                partition.getPartition(),
                partition.getLeaderId(),
                partition.getLeaderEpoch(),
                partition.getLogStartOffset(),
                partition.getHighWatermark(),
                partition.getReplicasList().stream()
                        .map(replica -> new ReplicationDescription.Replica(
                                replica.getBrokerId(),
                                replica.getState(),
                                replica.getMatchIndex(),
                                replica.getLagEntries(),
                                replica.getLastContactMs()))
                        .toList(),
                partition.hasTiering()
                        ? new ReplicationDescription.Tiering(
                                partition.getTiering().getLocalStartOffset(),
                                partition.getSizeBytes(),
                                partition.getTiering().getRemoteBytes(),
                                partition.getTiering().getUploadLagBytes())
                        : null);
    }

    static ReplicaDescription replica(ReplicaStatus replica) {
        return new ReplicaDescription(
                PartitionMessages.fromProto(replica.getTarget()),
                replica.getGroupId(),
                replica.getRole(),
                replica.getTerm(),
                replica.getLeaderId(),
                replica.getLastIndex(),
                replica.getDurableIndex(),
                replica.getCommitIndex(),
                replica.getStoredIndex(),
                replica.getLogStartOffset(),
                replica.getHighWatermark());
    }

    static DataDirectoryDescription directory(DataDirectoryStatus response) {
        return new DataDirectoryDescription(
                response.getPath(),
                response.getState(),
                response.getReplicas(),
                response.getCorruptRanges(),
                response.getSyncs(),
                response.getSyncMicros(),
                response.getJournalBytes(),
                response.getJournalBodyBytes(),
                response.getJournalFill(),
                response.getCheckpoints(),
                response.getScrubbedBytes(),
                response.getScrubPasses(),
                response.getTornWriteCut());
    }
}
