package dev.balsa.kafka.group;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.CreateQueueRequest;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.ResetQueueRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves AlterShareGroupOffsets and DeleteShareGroupOffsets, which reset and delete queues. */
final class ShareOffsetChanges {
    private ShareOffsetChanges() {}

    static CompletableFuture<AlterShareGroupOffsetsResponseData> alter(
            KafkaRequest request, AlterShareGroupOffsetsRequestData body) {
        List<Supplier<CompletableFuture<AlterShareGroupOffsetsResponseTopic>>> topics = new ArrayList<>();
        body.topics().forEach(topic -> topics.add(() -> alter(request, body.groupId(), topic)));
        return request.api()
                .shareGroups()
                .checkChange(request, body.groupId(), AclOperation.READ)
                .thenCompose(_ -> Chunks.run(topics, 1))
                .thenApply(results -> {
                    var response = new AlterShareGroupOffsetsResponseData();
                    response.responses().addAll(results);
                    return response;
                });
    }

    /** Creates the queue if necessary, so that a group can be positioned before its first consumer starts. */
    private static CompletableFuture<AlterShareGroupOffsetsResponseTopic> alter(
            KafkaRequest request, String group, AlterShareGroupOffsetsRequestTopic topic) {
        String name = topic.topicName();
        var created = request.api()
                .queueAdmin()
                .create(
                        request,
                        CreateQueueRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(name)
                                .build());
        return Parts.each(
                        topic.partitions(),
                        partition -> created.thenCompose(_ -> reset(request, group, name, partition)),
                        ShareOffsetChanges::failed)
                // A caller who is denied the topic does not learn its id.
                .thenCombine(
                        created.handle((_, error) -> error == null ? TopicIds.of(request, name) : Uuid.ZERO_UUID),
                        (partitions, id) -> new AlterShareGroupOffsetsResponseTopic()
                                .setTopicName(name)
                                .setTopicId(id)
                                .setPartitions(partitions));
    }

    private static CompletableFuture<AlterShareGroupOffsetsResponsePartition> reset(
            KafkaRequest request, String group, String topic, AlterShareGroupOffsetsRequestPartition partition) {
        var reset = ResetQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .addPartitions(partition.partitionIndex())
                .setOffset(partition.startOffset())
                .build();
        return request.api()
                .queueAdmin()
                .reset(request, reset)
                .thenApply(response -> response.getPartitions(0).hasError()
                        ? failed(
                                partition,
                                Parts.failure(response.getPartitions(0).getError()))
                        : new AlterShareGroupOffsetsResponsePartition().setPartitionIndex(partition.partitionIndex()));
    }

    private static AlterShareGroupOffsetsResponsePartition failed(
            AlterShareGroupOffsetsRequestPartition partition, Failure failure) {
        if (failure.reason().isRetriable()) {
            // Clients retry only after an error of the whole request.
            throw new CompletionException(failure.toException());
        }
        return new AlterShareGroupOffsetsResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setErrorCode(ShareMembership.error(failure).code())
                .setErrorMessage(failure.message());
    }

    static CompletableFuture<DeleteShareGroupOffsetsResponseData> delete(
            KafkaRequest request, DeleteShareGroupOffsetsRequestData body) {
        return request.api()
                .shareGroups()
                .checkChange(request, body.groupId(), AclOperation.DELETE)
                .thenCompose(exists -> exists
                        ? Parts.each(
                                body.topics(),
                                topic -> delete(request, body.groupId(), topic.topicName()),
                                (topic, failure) -> notDeleted(topic.topicName(), failure))
                        : Futures.failed(
                                ErrorReason.UNKNOWN_GROUP, "there is no such share group; list the existing groups"))
                .thenApply(new DeleteShareGroupOffsetsResponseData()::setResponses);
    }

    private static CompletableFuture<DeleteShareGroupOffsetsResponseTopic> delete(
            KafkaRequest request, String group, String topic) {
        if (topic.isEmpty()) {
            // To DeleteQueue, this would mean all topics.
            return Futures.failed(ErrorReason.UNKNOWN_TOPIC, "the topic name is empty; name a topic");
        }
        return request.api()
                .queueAdmin()
                .delete(
                        request,
                        DeleteQueueRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(topic)
                                .build())
                .thenApply(_ -> new DeleteShareGroupOffsetsResponseTopic()
                        .setTopicName(topic)
                        .setTopicId(TopicIds.of(request, topic)));
    }

    private static DeleteShareGroupOffsetsResponseTopic notDeleted(String topic, Failure failure) {
        Errors error = failure.reason() == ErrorReason.UNKNOWN_GROUP
                ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                : ShareMembership.error(failure);
        return new DeleteShareGroupOffsetsResponseTopic()
                .setTopicName(topic)
                .setErrorCode(error.code())
                .setErrorMessage(failure.message());
    }
}
