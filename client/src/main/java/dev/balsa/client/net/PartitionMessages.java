package dev.balsa.client.net;

import dev.balsa.client.TopicPartition;

/** Converts partition names to and from protobuf. */
public final class PartitionMessages {
    private PartitionMessages() {}

    public static dev.balsa.proto.v1.TopicPartition toProto(TopicPartition partition) {
        return dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    public static TopicPartition fromProto(dev.balsa.proto.v1.TopicPartition message) {
        return new TopicPartition(message.getTopic(), message.getPartition());
    }
}
