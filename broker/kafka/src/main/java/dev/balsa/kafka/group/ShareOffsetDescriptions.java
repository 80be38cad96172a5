package dev.balsa.kafka.group;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.DescribeQueueResponse;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueuePartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeShareGroupOffsets. As in Kafka, a partition without a queue has no error, and the offset -1. */
final class ShareOffsetDescriptions {
    private ShareOffsetDescriptions() {}

    static CompletableFuture<DescribeShareGroupOffsetsResponseData> describe(
            KafkaRequest request, DescribeShareGroupOffsetsRequestData body) {
        return Parts.each(
                        body.groups(),
                        group -> describe(request, group)
                                .thenApply(
                                        new DescribeShareGroupOffsetsResponseGroup().setGroupId(group.groupId())
                                                ::setTopics),
                        (group, failure) -> new DescribeShareGroupOffsetsResponseGroup()
                                .setGroupId(group.groupId())
                                .setErrorCode(ShareMembership.error(failure).code())
                                .setErrorMessage(failure.message()))
                .thenApply(new DescribeShareGroupOffsetsResponseData()::setGroups);
    }

    private static CompletableFuture<List<DescribeShareGroupOffsetsResponseTopic>> describe(
            KafkaRequest request, DescribeShareGroupOffsetsRequestGroup group) {
        var query = DescribeQueueRequest.newBuilder().setGroup(group.groupId()).build();
        return request.api()
                .queueAdmin()
                .describe(request, query)
                .thenApply(DescribeQueueResponse::getQueuesList)
                .exceptionallyCompose(error -> Futures.failure(error).reason() == ErrorReason.UNKNOWN_GROUP
                        ? CompletableFuture.completedFuture(List.of())
                        : CompletableFuture.failedFuture(error))
                .thenCompose(queues -> Futures.of(() ->
                        group.topics() == null ? all(request, queues) : selected(request, queues, group.topics())));
    }

    private static List<DescribeShareGroupOffsetsResponseTopic> all(KafkaRequest request, List<Queue> queues) {
        // A tool that resets all of these topics must not rewind the redrive of dead letters.
        return queues.stream()
                .filter(queue -> !queue.getRedrive())
                .map(queue -> new DescribeShareGroupOffsetsResponseTopic()
                        .setTopicName(queue.getTopic())
                        .setTopicId(TopicIds.of(request, queue.getTopic()))
                        .setPartitions(queue.getPartitionsList().stream()
                                .map(ShareOffsetDescriptions::known)
                                .toList()))
                .toList();
    }

    private static List<DescribeShareGroupOffsetsResponseTopic> selected(
            KafkaRequest request, List<Queue> queues, List<DescribeShareGroupOffsetsRequestTopic> topics)
            throws FailureException {
        Access access = request.api().access().of(request);
        Map<String, List<QueuePartition>> byTopic =
                queues.stream().collect(Collectors.toMap(Queue::getTopic, Queue::getPartitionsList));
        List<DescribeShareGroupOffsetsResponseTopic> results = new ArrayList<>();
        for (var topic : topics) {
            boolean isAllowed = access.denial(AclOperation.DESCRIBE, Resource.topic(topic.topicName())) == null;
            var result = new DescribeShareGroupOffsetsResponseTopic()
                    .setTopicName(topic.topicName())
                    .setTopicId(isAllowed ? TopicIds.of(request, topic.topicName()) : Uuid.ZERO_UUID);
            List<QueuePartition> partitions = byTopic.getOrDefault(topic.topicName(), List.of());
            for (int index : topic.partitions()) {
                result.partitions()
                        .add(
                                isAllowed && index >= 0 && index < partitions.size()
                                        ? known(partitions.get(index))
                                        : unknown(index, isAllowed ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED));
            }
            results.add(result);
        }
        return results;
    }

    private static DescribeShareGroupOffsetsResponsePartition known(QueuePartition partition) {
        if (partition.hasError()) {
            Failure failure = Parts.failure(partition.getError());
            return unknown(partition.getPartition(), KafkaErrors.of(failure)).setErrorMessage(failure.message());
        }
        return new DescribeShareGroupOffsetsResponsePartition()
                .setPartitionIndex(partition.getPartition())
                .setStartOffset(partition.getStartOffset())
                .setLeaderEpoch(partition.getLeaderEpoch())
                .setLag(partition.getCounts().getBacklog());
    }

    private static DescribeShareGroupOffsetsResponsePartition unknown(int index, Errors error) {
        return new DescribeShareGroupOffsetsResponsePartition()
                .setPartitionIndex(index)
                .setStartOffset(-1)
                .setErrorCode(error.code());
    }
}
