package dev.balsa.kafka.admin;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.admin.ElectionApi;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Moves the leadership of partitions to their preferred replicas (KIP-460). */
public final class ElectLeadersHandler {
    private ElectLeadersHandler() {}

    public static ApiHandler<?> api() {
        return ControllerRelay.api(
                        ApiKeys.ELECT_LEADERS,
                        2,
                        ElectLeadersRequestData.class,
                        ElectLeadersResponseData.class,
                        ElectLeadersHandler::elect)
                .withNote(
                        "Unclean election is not supported: a partition without a majority gets `ELIGIBLE_LEADERS_NOT_AVAILABLE`.");
    }

    private static CompletableFuture<ElectLeadersResponseData> elect(
            KafkaRequest request, ElectLeadersRequestData body) {
        ElectionApi.Type type = switch (body.electionType()) {
            case 0 -> ElectionApi.Type.PREFERRED;
            case 1 -> ElectionApi.Type.UNCLEAN;
            default -> throw Errors.INVALID_REQUEST.exception("the election type must be 0 (preferred) or 1 (unclean)");
        };
        List<PartitionId> named =
                PartitionSelection.named(body.topicPartitions(), TopicPartitions::topic, TopicPartitions::partitions);
        return request.api().elections().elect(request, type, named).thenApply(elections -> {
            Map<String, ReplicaElectionResult> topics = new LinkedHashMap<>();
            if (named != null) {
                body.topicPartitions()
                        .forEach(topic ->
                                topics.put(topic.topic(), new ReplicaElectionResult().setTopic(topic.topic())));
            }
            for (ElectionApi.Election election : elections) {
                var topic = topics.computeIfAbsent(
                        election.partition().topic(), name -> new ReplicaElectionResult().setTopic(name));
                if (named != null || election.wasNeeded()) {
                    topic.partitionResult().add(describe(election));
                }
            }
            return new ElectLeadersResponseData().setReplicaElectionResults(List.copyOf(topics.values()));
        });
    }

    private static PartitionResult describe(ElectionApi.Election election) {
        ApiError error = switch (election.result()) {
            case Result.Ok<Boolean> _ ->
                election.wasNeeded() ? ApiError.NONE : new ApiError(Errors.ELECTION_NOT_NEEDED);
            case Result.Failed<Boolean>(Failure failure) ->
                new ApiError(
                        failure.reason() == ErrorReason.QUORUM_LOST
                                ? Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE
                                : KafkaErrors.of(failure),
                        failure.message());
        };
        return new PartitionResult()
                .setPartitionId(election.partition().partition())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
