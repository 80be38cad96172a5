package dev.balsa.broker.api;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.TopicPartition;
import java.util.List;
import java.util.OptionalLong;

/** Maps the messages that both client and peer RPCs use. */
public final class CommonMessages {
    private CommonMessages() {}

    public static PartitionId partition(TopicPartition target) {
        return new PartitionId(target.getTopic(), target.getPartition());
    }

    public static List<PartitionId> partitions(List<TopicPartition> targets) {
        return targets.stream().map(CommonMessages::partition).toList();
    }

    public static TopicPartition target(PartitionId partition) {
        return TopicPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }

    /** Reads an {@code optional} field. */
    public static OptionalLong optional(boolean isSet, long value) {
        return isSet ? OptionalLong.of(value) : OptionalLong.empty();
    }
}
