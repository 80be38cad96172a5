package dev.balsa.broker.partition.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class TopicPoliciesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final UUID ID = new UUID(1, 1);
    private static final long WEEK_MS = 604_800_000;

    private static final RetentionPolicy STATE_LOG_POLICY = new RetentionPolicy(-1, 1, 1 << 20, 1);

    private MetadataImage image = MetadataImage.EMPTY;
    private final TopicPolicies policies = new TopicPolicies(
            () -> image,
            new TopicDefaultsCache(current -> TopicDefaults.of(current, 1, Map.of("segment.bytes", "3145728"))),
            STATE_LOG_POLICY);

    private void apply(MetadataRecord... records) {
        image = new ImageBuilder(image).applyAll(List.of(records)).image();
    }

    private void create(String name, Map<String, String> configs) {
        apply(
                MetadataRecords.topicCreated(name, ID, 1, new TreeMap<>(configs)),
                MetadataRecords.partitionCreated(
                        ID, new PartitionImage(0, GROUP, List.of(new ReplicaId(1, new UUID(1, 1))))));
    }

    @Test
    void policyTracksTopicConfiguration() {
        Supplier<Optional<RetentionPolicy>> policy = policies.of(GROUP);
        assertEquals(Optional.empty(), policy.get());
        create("t", Map.of("retention.bytes", "77"));
        assertEquals(Optional.of(new RetentionPolicy(WEEK_MS, 77, 1 << 20, WEEK_MS)), policy.get());
        apply(MetadataRecords.topicConfigured(
                ID, new TreeMap<>(Map.of("segment.bytes", "1048576", "segment.ms", "5", "retention.ms", "-1"))));
        assertEquals(Optional.of(new RetentionPolicy(-1, -1, 1 << 20, 5)), policy.get());
        apply(MetadataRecords.topicDeleted(ID));
        assertEquals(Optional.empty(), policy.get());
    }

    @Test
    void metadataGroupUsesStateLogPolicy() {
        assertEquals(
                Optional.of(STATE_LOG_POLICY), policies.of(RaftGroupId.METADATA).get());
    }

    @Test
    void internalTopicsUseStateLogPolicy() {
        create("__groups", Map.of("retention.ms", "1"));
        assertEquals(Optional.of(STATE_LOG_POLICY), policies.of(GROUP).get());
    }
}
