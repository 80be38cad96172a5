package dev.balsa.kafka.group;

import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Serves OffsetCommit and OffsetDelete. */
final class OffsetCommits {
    private static final int TOPIC_ID_VERSION = 10;

    /** A request has either the name or the id of a topic. */
    private record Target(String topic, Uuid topicId, int partition) {}

    private OffsetCommits() {}

    static CompletableFuture<OffsetCommitResponseData> commit(KafkaRequest request, OffsetCommitRequestData body) {
        boolean hasIds = request.version() >= TOPIC_ID_VERSION;
        // The last offset of a repeated partition counts.
        Map<Target, GroupRequest.Commit.Offset> latest = new LinkedHashMap<>();
        for (OffsetCommitRequestData.OffsetCommitRequestTopic topic : body.topics()) {
            UUID id = hasIds ? TopicIds.fromKafka(topic.topicId()) : null;
            topic.partitions()
                    .forEach(partition -> latest.put(
                            new Target(topic.name(), topic.topicId(), partition.partitionIndex()),
                            offset(topic.name(), id, partition)));
        }
        List<GroupRequest.Commit.Offset> offsets = List.copyOf(latest.values());
        int sizeBytes = Parts.BYTES
                + offsets.stream()
                        .mapToInt(offset -> Parts.BYTES + offset.metadata().length())
                        .sum();
        // A consumer that has left its group keeps sending its member id.
        String memberId = body.generationIdOrMemberEpoch() < 0 ? "" : body.memberId();
        var commit = new GroupRequest.Commit(
                body.groupId(),
                memberId,
                Parts.orEmpty(body.groupInstanceId()),
                body.generationIdOrMemberEpoch(),
                0,
                offsets);
        return request.api()
                .offsets()
                .commit(request, commit, sizeBytes)
                .exceptionally(error -> Collections.nCopies(offsets.size(), Optional.of(Futures.failure(error))))
                .thenApply(failures -> {
                    Map<Target, Errors> errors = new HashMap<>();
                    Iterator<Optional<Failure>> each = failures.iterator();
                    for (Target target : latest.keySet()) {
                        each.next().ifPresent(failure -> errors.put(target, commitError(failure, hasIds)));
                    }
                    return committed(body, errors);
                });
    }

    private static GroupRequest.Commit.Offset offset(
            String topic, @Nullable UUID id, OffsetCommitRequestPartition partition) {
        return new GroupRequest.Commit.Offset(
                        topic,
                        id,
                        partition.partitionIndex(),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        Parts.orEmpty(partition.committedMetadata()))
                .allowingNegative();
    }

    private static OffsetCommitResponseData committed(OffsetCommitRequestData body, Map<Target, Errors> errors) {
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        for (OffsetCommitRequestData.OffsetCommitRequestTopic topic : body.topics()) {
            var results = new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            topic.partitions()
                    .forEach(partition -> results.partitions()
                            .add(new OffsetCommitResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(errors.getOrDefault(
                                                    new Target(
                                                            topic.name(), topic.topicId(), partition.partitionIndex()),
                                                    Errors.NONE)
                                            .code())));
            response.topics().add(results);
        }
        return response;
    }

    private static Errors commitError(Failure failure, boolean hasIds) {
        return switch (failure.reason()) {
            case FENCED_MEMBER_EPOCH -> Errors.STALE_MEMBER_EPOCH;
            case UNKNOWN_TOPIC -> hasIds ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION;
            // Only classic consumers expect this error of a commit. The others learn of it from their heartbeat.
            case FENCED_INSTANCE_ID ->
                failure.metadata().containsKey(GroupErrors.INSTANCE_ID)
                        ? Errors.UNKNOWN_MEMBER_ID
                        : Errors.FENCED_INSTANCE_ID;
            case GROUP_FULL -> Errors.INVALID_COMMIT_OFFSET_SIZE;
            default -> KafkaErrors.coordinator(failure);
        };
    }

    static CompletableFuture<OffsetDeleteResponseData> delete(KafkaRequest request, OffsetDeleteRequestData body) {
        List<PartitionId> partitions = new ArrayList<>();
        body.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(partition ->
                                partitions.add(new PartitionId(topic.name(), partition.partitionIndex()))));
        return request.api()
                .offsets()
                .delete(request, body.groupId(), partitions, Parts.BYTES * (1 + partitions.size()))
                .thenApply(failures -> deleted(body, failures.iterator()))
                .exceptionally(error -> new OffsetDeleteResponseData()
                        .setErrorCode(GroupAdministration.deletionError(Futures.failure(error))
                                .code()));
    }

    private static OffsetDeleteResponseData deleted(
            OffsetDeleteRequestData body, Iterator<Optional<Failure>> failures) {
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        for (OffsetDeleteRequestData.OffsetDeleteRequestTopic topic : body.topics()) {
            var results = new OffsetDeleteResponseTopic().setName(topic.name());
            topic.partitions()
                    .forEach(partition -> results.partitions()
                            .add(new OffsetDeleteResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(failures.next()
                                            .map(KafkaErrors::of)
                                            .orElse(Errors.NONE)
                                            .code())));
            response.topics().add(results);
        }
        return response;
    }
}
