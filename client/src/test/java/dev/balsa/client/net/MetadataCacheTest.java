package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import org.junit.jupiter.api.Test;

/** Tests that cached leaders belong to one cluster id and topic id. */
class MetadataCacheTest {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final MetadataCache cache = new MetadataCache();

    private void respond(String clusterId, long version, String topicId, int epoch) {
        LeaderHint.Builder leader =
                LeaderHint.newBuilder().setLeaderId(1).setEndpoint("a:1").setLeaderEpoch(epoch);
        cache.update(GetMetadataResponse.newBuilder()
                .setClusterId(clusterId)
                .setMetadataVersion(version)
                .addTopics(TopicMetadata.newBuilder()
                        .setName("t")
                        .setTopicId(topicId)
                        .addPartitions(PartitionMetadata.newBuilder().setLeader(leader)))
                .build());
    }

    @Test
    void laggingBrokerDoesNotBringBackDeletedTopic() {
        respond("c", 10, "old", 9);
        respond("c", 20, "new", 1);
        respond("c", 10, "old", 9);
        assertEquals("new", cache.topicId("t"));
        assertEquals(1, cache.leader(PARTITION).epoch());
    }

    @Test
    void anotherClusterReplacesEverything() {
        respond("c", 10, "old", 9);
        respond("d", 2, "new", 1);
        assertEquals("new", cache.topicId("t"));
        assertEquals(1, cache.leader(PARTITION).epoch());
    }
}
