package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.ListOffsetsPartition;

/** The offset that a ListOffsets request looks up. */
sealed interface OffsetQuery {
    /** The log start offset. */
    record Earliest() implements OffsetQuery {}

    /** The high watermark; with {@code read_committed}, the last stable offset. */
    record Latest() implements OffsetQuery {}

    /** The first record at or after this timestamp, in epoch milliseconds. */
    record Timestamp(long timestampMs) implements OffsetQuery {}

    default ListOffsetsPartition toProto(TopicPartition partition, String topicId) {
        ListOffsetsPartition.Builder builder =
                ListOffsetsPartition.newBuilder().setTopicId(topicId).setTarget(PartitionMessages.toProto(partition));
        if (this instanceof Timestamp at) {
            builder.setTimestampMs(at.timestampMs());
        } else if (this instanceof Earliest) {
            builder.setEarliest(true);
        } else {
            builder.setLatest(true);
        }
        return builder.build();
    }
}
