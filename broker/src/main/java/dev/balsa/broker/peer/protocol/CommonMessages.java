package dev.balsa.broker.peer.protocol;

import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.GroupState;
import dev.balsa.proto.v1.TopicPartition;
import java.util.List;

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

    public static GroupState state(GroupApi.State state) {
        return switch (state) {
            case EMPTY -> GroupState.GROUP_STATE_EMPTY;
            case STABLE -> GroupState.GROUP_STATE_STABLE;
            case RECONCILING -> GroupState.GROUP_STATE_RECONCILING;
        };
    }
}
