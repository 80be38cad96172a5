package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.Record;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A worker that consumes a mirror topic as a queue, across its gaps. */
final class CopyQueue {
    private record Delivered(TopicPartition partition, long offset) {}

    private final String group;
    private final String topic;
    private final Coverage coverage;
    private final Set<Delivered> delivered = new HashSet<>();

    CopyQueue(String group, String topic, Coverage coverage) {
        this.group = group;
        this.topic = topic;
        this.coverage = coverage;
    }

    /** Receives and accepts some records. */
    void work(CopyAudit audit) {
        var request = ReceiveRequest.newBuilder()
                .setGroup(group)
                .setTopic(topic)
                .setStart(QueueStart.QUEUE_START_EARLIEST)
                .setMaxRecords(50)
                .setWaitMs(100);
        var accepts = AcknowledgeRequest.newBuilder().setGroup(group);
        audit.client
                .attempt(QueueServiceGrpc.getReceiveMethod(), request.build(), _ -> true)
                .ifPresent(response -> {
                    for (Delivery delivery : response.getDeliveriesList()) {
                        TopicPartition partition = new TopicPartition(topic, delivery.getPartition());
                        if (!CopyAudit.isLocal(delivery.getRecord())) {
                            audit.checkRecord(partition, delivery.getRecord());
                            coverage.count(Coverage.Event.MIRRORED_DELIVERIES);
                        }
                        delivered.add(
                                new Delivered(partition, delivery.getRecord().getOffset()));
                        accepts.addAcknowledgementsBuilder()
                                .setReceipt(delivery.getReceipt())
                                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT);
                    }
                });
        if (accepts.getAcknowledgementsCount() > 0) {
            var _ = audit.client.attempt(QueueServiceGrpc.getAcknowledgeMethod(), accepts.build(), _ -> true);
        }
    }

    /** Works until every record from these positions on has been delivered, and then deletes the queue. */
    void drain(CopyAudit audit, Map<TopicPartition, Source.Position> starts) {
        for (TopicPartition partition : audit.client.partitions(List.of(topic))) {
            long startOffset =
                    starts.getOrDefault(partition, new Source.Position(0, "")).offset();
            for (Record record : audit.client.scan(partition).records()) {
                Delivered delivery = new Delivered(partition, record.getOffset());
                while (record.getOffset() >= startOffset
                        && !delivered.contains(delivery)
                        && !audit.isRemovable(partition, record)) {
                    audit.client.process.log(group + " waits for " + delivery);
                    audit.client.process.sleep(100);
                    work(audit);
                }
            }
        }
        var deletion =
                DeleteQueueRequest.newBuilder().setGroup(group).setTopic(topic).build();
        var _ = audit.client.attempt(QueueServiceGrpc.getDeleteQueueMethod(), deletion, _ -> true);
    }
}
