package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.CreateQueueRequest;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ReceiveRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * One queue of the workload, and its requests.
 *
 * @param deadLetterTopic empty if it has none
 * @param hasLibraries whether some consumers may release records that the workload never saw
 */
record QueueSpec(
        String group,
        List<TopicPartition> partitions,
        QueueLoad.Cleanup cleanup,
        String deadLetterTopic,
        boolean isOrdered,
        boolean readCommitted,
        boolean hasLibraries) {
    String topic() {
        return partitions.getFirst().topic();
    }

    AlterConfigsRequest configure(Map<String, Object> more) {
        Map<String, Object> options = new TreeMap<>(more);
        options.put("share.order", isOrdered ? "key" : "none");
        options.put("share.isolation.level", readCommitted ? "read_committed" : "read_uncommitted");
        if (!deadLetterTopic.isEmpty()) {
            options.put("errors.deadletterqueue.topic.name", deadLetterTopic);
        }
        var request = AlterConfigsRequest.newBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName(group);
        options.forEach(
                (name, value) -> request.addChangesBuilder().setName(name).setValue(value.toString()));
        return request.build();
    }

    CreateQueueRequest create() {
        return CreateQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic())
                .setStart(QueueStart.QUEUE_START_EARLIEST)
                .build();
    }

    ReceiveRequest receive(int maxRecords, int waitMs) {
        return ReceiveRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic())
                .setStart(QueueStart.QUEUE_START_EARLIEST)
                .setMaxRecords(maxRecords)
                .setWaitMs(waitMs)
                .build();
    }

    AcknowledgeRequest acknowledge(List<Delivery> deliveries, AcknowledgeType type) {
        var request = AcknowledgeRequest.newBuilder().setGroup(group);
        deliveries.forEach(delivery -> request.addAcknowledgementsBuilder()
                .setReceipt(delivery.getReceipt())
                .setType(type));
        return request.build();
    }

    DescribeQueueRequest describe() {
        return DescribeQueueRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic())
                .build();
    }

    /** Asks until all partitions respond and the callback sets the next step. */
    void describe(ScriptedClient client, Consumer<Queue> then) {
        client.ask(QueueServiceGrpc.getDescribeQueueMethod(), describe(), response -> {
            if (response.getQueues(0).getUnavailablePartitions() == 0) {
                then.accept(response.getQueues(0));
            }
        });
    }

    /** Whether repeating the acknowledgement cannot change this result. */
    static boolean isFinal(AcknowledgeResult result) {
        FailedCall error = FailedCall.of(result.getError());
        return !result.hasError() || error.is(ErrorReason.STALE_RECEIPT) || error.is(ErrorReason.INVALID_RECEIPT);
    }
}
