package dev.balsa.kafka.share;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareFetchApi.Outcome;
import dev.balsa.broker.queue.api.ShareSessions;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.kafka.protocol.BatchRecords;
import dev.balsa.kafka.protocol.KafkaCluster;
import dev.balsa.kafka.protocol.KafkaErrors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.ShareAcknowledgeTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/** Builds one response to ShareFetch or ShareAcknowledge. */
final class ShareResponses {
    private static final LeaderAndEpoch NO_HINT = new LeaderAndEpoch(-1, -1);

    private final KafkaCluster cluster;
    private final Set<Node> leaders = new LinkedHashSet<>();

    private ShareResponses(KafkaCluster cluster) {
        this.cluster = cluster;
    }

    static ShareFetchResponseData fetched(KafkaCluster cluster, ShareFetchApi.Response served) {
        var builder = new ShareResponses(cluster);
        var response = new ShareFetchResponseData().setAcquisitionLockTimeoutMs(served.lockMs());
        byTopic(served, builder::fetchedPartition)
                .forEach((id, partitions) -> response.responses()
                        .add(new ShareFetchableTopicResponse().setTopicId(id).setPartitions(partitions)));
        for (Node node : builder.leaders) {
            response.nodeEndpoints()
                    .add(new ShareFetchResponseData.NodeEndpoint()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack()));
        }
        return response;
    }

    static ShareAcknowledgeResponseData acknowledged(KafkaCluster cluster, ShareFetchApi.Response served) {
        var builder = new ShareResponses(cluster);
        var response = new ShareAcknowledgeResponseData().setAcquisitionLockTimeoutMs(served.lockMs());
        byTopic(served, builder::acknowledgedPartition)
                .forEach((id, partitions) -> response.responses()
                        .add(new ShareAcknowledgeTopicResponse().setTopicId(id).setPartitions(partitions)));
        for (Node node : builder.leaders) {
            response.nodeEndpoints()
                    .add(new ShareAcknowledgeResponseData.NodeEndpoint()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack()));
        }
        return response;
    }

    private static <T> Map<Uuid, List<T>> byTopic(ShareFetchApi.Response served, Function<Outcome, T> describe) {
        Map<Uuid, List<T>> topics = new LinkedHashMap<>();
        for (Outcome outcome : served.outcomes()) {
            UUID id = outcome.partition().topicId();
            topics.computeIfAbsent(
                            new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()), _ -> new ArrayList<>())
                    .add(describe.apply(outcome));
        }
        return topics;
    }

    private ShareFetchResponseData.PartitionData fetchedPartition(Outcome outcome) {
        var result = new ShareFetchResponseData.PartitionData()
                .setPartitionIndex(outcome.partition().index())
                .setRecords(BatchRecords.of(outcome.batches(), () -> {}));
        for (AcquiredRange range : outcome.acquired()) {
            result.acquiredRecords()
                    .add(new AcquiredRecords()
                            .setFirstOffset(range.firstOffset())
                            .setLastOffset(range.lastOffset())
                            .setDeliveryCount((short) Math.min(range.deliveryCount(), Short.MAX_VALUE)));
        }
        Failure ackFailure = outcome.ackFailure();
        if (ackFailure != null) {
            result.setAcknowledgeErrorCode(
                            partitionError(ackFailure, KafkaErrors::of).code())
                    .setAcknowledgeErrorMessage(ackFailure.message());
        }
        Failure failure = outcome.fetchFailure();
        if (failure != null) {
            result.setErrorCode(partitionError(failure, KafkaErrors::read).code())
                    .setErrorMessage(failure.message());
            LeaderAndEpoch leader = hint(failure);
            result.currentLeader().setLeaderId(leader.leaderId()).setLeaderEpoch(leader.leaderEpoch());
        }
        return result;
    }

    private ShareAcknowledgeResponseData.PartitionData acknowledgedPartition(Outcome outcome) {
        var result = new ShareAcknowledgeResponseData.PartitionData()
                .setPartitionIndex(outcome.partition().index());
        Failure failure = outcome.ackFailure();
        if (failure != null) {
            result.setErrorCode(partitionError(failure, KafkaErrors::of).code()).setErrorMessage(failure.message());
            LeaderAndEpoch leader = hint(failure);
            result.currentLeader().setLeaderId(leader.leaderId()).setLeaderEpoch(leader.leaderEpoch());
        }
        return result;
    }

    /** The schema's default names broker 0, with which the Java consumer would keep its outdated leader. */
    private LeaderAndEpoch hint(Failure failure) {
        LeaderAndEpoch leader = Objects.requireNonNullElse(failure.leader(), NO_HINT);
        Optional<Node> node = cluster.node(leader.leaderId());
        node.ifPresent(leaders::add);
        return node.isPresent() ? leader : NO_HINT;
    }

    private static Errors partitionError(Failure failure, Function<Failure, Errors> otherwise) {
        if (KafkaErrors.isInjected(failure)) {
            return KafkaErrors.of(failure);
        }
        return switch (failure.reason()) {
            case STALE_RECEIPT, INVALID_RECEIPT -> Errors.INVALID_RECORD_STATE;
            case UNKNOWN_TOPIC -> Errors.UNKNOWN_TOPIC_ID;
            case UNKNOWN_GROUP -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            default -> otherwise.apply(failure);
        };
    }

    static Errors requestError(Failure failure) {
        return switch (failure.reason()) {
            case FETCH_SESSION_NOT_FOUND ->
                failure.metadata().containsKey(ShareSessions.EXPECTED_EPOCH)
                        ? Errors.INVALID_SHARE_SESSION_EPOCH
                        : Errors.SHARE_SESSION_NOT_FOUND;
            case LIMIT_EXCEEDED -> Errors.SHARE_SESSION_LIMIT_REACHED;
            case INVALID_NAME -> Errors.INVALID_REQUEST;
            default -> KafkaErrors.of(failure);
        };
    }
}
