package dev.balsa.broker.replication.reassignment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MoveThrottleTest {

    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final UUID TOPIC = new UUID(1, 1);

    private long nowNanos;
    private MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
            .apply(MetadataRecords.topicCreated("t", TOPIC, 1, new TreeMap<>()))
            .apply(MetadataRecords.partitionCreated(
                    TOPIC, new PartitionImage(0, GROUP, List.of(new ReplicaId(1, new UUID(1, 1))))))
            .apply(MetadataRecords.membershipChanged(ClusterMembership.INITIAL.withThrottle(1_000_000)))
            .image();
    private final MoveThrottle throttle = new MoveThrottle(() -> image, 1, () -> nowNanos);

    @Test
    void grantsTheRateAndSavesNoBudgetWhileIdle() {
        nowNanos += TimeUnit.HOURS.toNanos(1);
        long granted = 0;
        for (int tick = 0; tick < 200; tick++) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(50);
            while (throttle.tryAcquire(30_000)) {
                granted += 30_000;
            }
        }
        assertEquals(10_000_000, (double) granted, 130_000);
    }

    @Test
    void appliesToMovesOnly() {
        ReplicaId added = new ReplicaId(2, new UUID(2, 1));
        assertTrue(throttle.appliesTo(GROUP, added));
        assertFalse(throttle.appliesTo(GROUP, new ReplicaId(1, new UUID(1, 2))), "a replaced disk");
        assertFalse(throttle.appliesTo(RaftGroupId.METADATA, added));
        image = new ImageBuilder(image)
                .apply(MetadataRecords.membershipChanged(ClusterMembership.INITIAL))
                .image();
        assertFalse(throttle.appliesTo(GROUP, added));
    }

    @Test
    void kafkaThrottleAppliesToListedPartitions() {
        ReplicaId added = new ReplicaId(2, new UUID(2, 1));
        for (String listed : List.of("10:1", "10:1,0:1")) {
            image = new ImageBuilder(image)
                    .apply(MetadataRecords.membershipChanged(ClusterMembership.INITIAL))
                    .apply(MetadataRecords.configsChanged(
                            ConfigScope.broker(1), new TreeMap<>(Map.of(DynamicOptions.LEADER_THROTTLE, "1000000"))))
                    .apply(MetadataRecords.topicConfigured(
                            TOPIC, new TreeMap<>(Map.of("leader.replication.throttled.replicas", listed))))
                    .image();
            assertEquals(listed.contains(","), throttle.appliesTo(GROUP, added));
        }
        grantsTheRateAndSavesNoBudgetWhileIdle();
    }
}
