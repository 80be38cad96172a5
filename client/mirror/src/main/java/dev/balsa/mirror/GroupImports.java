package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.proto.v1.ImportMirrorOffsetsRequest;
import dev.balsa.proto.v1.ImportMirrorQueueRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Gatherers;

/**
 * Stores the positions of groups on the copy, on the condition that it still has those that were read.
 *
 * @param topics by name, as they were when the positions were read
 */
record GroupImports(CopyCluster copy, Map<String, TopicState> topics) {
    /** With the longest metadata, this keeps a request below the brokers' limit of 1 MiB. */
    static final int MAX_OFFSETS = 200;

    /** Stands for a position that cannot be copied yet. A share group starts at the oldest record instead. */
    static final Position PLACEHOLDER = new Position(Long.MIN_VALUE, "");

    /** @param source lacks the partitions whose offset is to be removed */
    void store(
            Group group,
            List<TopicPartition> partitions,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> stored) {
        if (group.isShare()) {
            partitions.stream()
                    .map(this::topic)
                    .distinct()
                    .forEach(topic -> importQueue(group, topic, partitions, source, stored));
        } else {
            partitions.stream()
                    .gather(Gatherers.windowFixed(MAX_OFFSETS))
                    .forEach(some -> importOffsets(group, some, source, stored));
        }
    }

    TopicState topic(TopicPartition partition) {
        return Objects.requireNonNull(topics.get(partition.topic()));
    }

    private void importOffsets(
            Group group,
            List<TopicPartition> partitions,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> stored) {
        var request = ImportMirrorOffsetsRequest.newBuilder().setGroup(group.name());
        for (TopicPartition partition : partitions) {
            var offset = request.addOffsetsBuilder()
                    .setTarget(PartitionMessages.toProto(partition))
                    .setTopicId(topic(partition).copyId())
                    .setPlaceholder(PLACEHOLDER.equals(source.get(partition)));
            Position wanted = GroupPositions.wanted(group, source.get(partition));
            if (wanted != null) {
                offset.setOffset(wanted.offset()).setMetadata(wanted.metadata());
            }
            Stored present = stored.get(partition);
            if (present != null && present.position() != null) {
                offset.setExpectedOffset(present.position().offset()).setExpectedCommittedAtMs(present.version());
            }
        }
        copy.call(MirrorServiceGrpc.getImportMirrorOffsetsMethod(), request.build());
    }

    private void importQueue(
            Group group,
            TopicState topic,
            List<TopicPartition> changed,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> stored) {
        var request = ImportMirrorQueueRequest.newBuilder()
                .setGroup(group.name())
                .setTopic(topic.name())
                .setTopicId(topic.copyId());
        for (PartitionState partition : topic.partitions()) {
            Stored present = stored.get(partition.name());
            Position wanted = changed.contains(partition.name())
                    ? GroupPositions.wanted(group, source.get(partition.name()))
                    : null;
            request.addStartOffsets(
                    wanted != null
                            ? wanted.offset()
                            : present == null
                                    ? 0
                                    : Objects.requireNonNull(present.position()).offset());
            if (present != null) {
                request.setExpectedQueueId(present.version());
            }
        }
        copy.call(MirrorServiceGrpc.getImportMirrorQueueMethod(), request.build());
    }
}
