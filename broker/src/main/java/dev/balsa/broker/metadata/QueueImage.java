package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.QueueCreated;
import java.util.List;
import java.util.UUID;

/**
 * One share group on one topic.
 *
 * @param id positive and random, so that not even a forced recovery of the metadata reuses it
 * @param startOffsets by partition, as resolved when the queue was created
 * @param isRedrive whether the topic was the group's dead-letter topic then, so that a backlog is normal
 */
public record QueueImage(long id, String group, UUID topicId, List<Long> startOffsets, boolean isRedrive) {
    public QueueImage {
        startOffsets = List.copyOf(startOffsets);
    }

    /** Partitions that are younger than the queue start at 0. */
    public long startOffset(int partition) {
        return partition < startOffsets.size() ? startOffsets.get(partition) : 0;
    }

    public static QueueImage of(QueueCreated message) {
        return new QueueImage(
                message.getQueueId(),
                message.getGroup(),
                Ids.uuid(message.getTopicId()),
                message.getStartOffsetsList(),
                message.getRedrive());
    }

    QueueCreated toMessage() {
        return QueueCreated.newBuilder()
                .setQueueId(id)
                .setGroup(group)
                .setTopicId(Ids.toMessage(topicId))
                .addAllStartOffsets(startOffsets)
                .setRedrive(isRedrive)
                .build();
    }
}
