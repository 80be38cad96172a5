package dev.balsa.broker.api.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.TopicReplication;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReplicationMessagesTest {
    @Test
    void largeClusterKeepsItsSummariesWithinTheLimit() {
        ImageBuilder image = new ImageBuilder(MetadataImage.EMPTY);
        ReplicaId id = new ReplicaId(1, new UUID(0, 1));
        var replicas = Collections.nCopies(
                7, new PartitionHealth.Replica(id, PartitionHealth.State.NO_LEADER, true, -1, -1, -1, null, 3));
        List<PartitionHealth> partitions = new ArrayList<>();
        for (int topic = 1; topic <= 100; topic++) {
            UUID topicId = new UUID(1, topic);
            image.apply(MetadataRecords.topicCreated("t" + topic, topicId, 1, new TreeMap<>()));
            for (int i = 0; i < 100; i++) {
                partitions.add(new PartitionHealth(
                        new PartitionId("t" + topic, i),
                        -1,
                        PartitionHealth.Availability.ELECTING,
                        1,
                        0,
                        0,
                        TieringStatus.NONE,
                        replicas));
                image.apply(MetadataRecords.partitionCreated(
                        topicId, new PartitionImage(i, new RaftGroupId(partitions.size()), List.of(id))));
            }
        }
        var health =
                new ClusterHealth(image.image(), partitions.getFirst(), List.of(), partitions, List.of(), List.of());

        List<TopicReplication> topics = ReplicationMessages.topics(health, true);
        assertEquals(100, topics.size());
        assertEquals(100, topics.getFirst().getPartitionsCount());
        assertEquals(0, topics.getLast().getPartitionsCount());
        assertEquals(300, topics.getLast().getSizeBytes());
        assertTrue(GetClusterResponse.newBuilder()
                        .addAllTopicDetails(topics)
                        .build()
                        .getSerializedSize()
                <= ReplicationMessages.MAX_TOPICS_BYTES);
    }
}
