package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataImageTest {
    /** Otherwise its markers would be skipped, which leaves transactions open there for ever. */
    @Test
    void partitionThatIsNewerThanTheMetadataIsNotTakenForDeleted() {
        UUID topic = new UUID(1, 1);
        RaftGroupId group = new RaftGroupId(1);
        MetadataImage created = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.topicCreated("t", topic, 1, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(
                        topic, new PartitionImage(0, group, List.of(new ReplicaId(1, topic)))))
                .image();
        MetadataImage deleted = new ImageBuilder(created)
                .apply(MetadataRecords.topicDeleted(topic))
                .image();

        assertFalse(MetadataImage.EMPTY.isDeleted(group));
        assertFalse(created.isDeleted(group));
        assertTrue(deleted.isDeleted(group));
    }
}
