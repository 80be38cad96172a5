package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AffectedPartitionsTest {
    private final MetadataImage before = withTopic(MetadataImage.EMPTY, 1, Map.of());

    private static MetadataImage withTopic(MetadataImage image, int id, Map<String, String> configs) {
        UUID topic = new UUID(1, id);
        return new ImageBuilder(image)
                .apply(MetadataRecords.topicCreated("t" + id, topic, 1, new TreeMap<>(configs)))
                .apply(MetadataRecords.partitionCreated(
                        topic, new PartitionImage(0, new RaftGroupId(id), List.of(new ReplicaId(1, new UUID(1, 1))))))
                .image();
    }

    private boolean affects(MetadataImage after) {
        return MetadataDelta.between(before, after).affectsPartitionsOf(before);
    }

    @Test
    void newTopicAffectsNoOtherPartition() {
        assertFalse(affects(withTopic(before, 2, Map.of())));
    }

    @Test
    void changeThatComesWithANewTopicIsNoticed() {
        MetadataImage configured = withTopic(MetadataImage.EMPTY, 1, Map.of("retention.ms", "1"));
        MetadataImage throttled = new ImageBuilder(before)
                .apply(MetadataRecords.membershipChanged(ClusterMembership.INITIAL.withThrottle(1)))
                .image();
        assertTrue(affects(withTopic(configured, 2, Map.of())));
        assertTrue(affects(withTopic(throttled, 2, Map.of())));
    }
}
