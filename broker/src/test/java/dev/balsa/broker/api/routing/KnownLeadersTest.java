package dev.balsa.broker.api.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Partition n is led by broker n: broker 1 is healthy, 2 unreachable and 3 dead. Partition 0 has no leader. */
class KnownLeadersTest {
    private final MetadataImage image = topicOfFourPartitions();
    private final LeadershipTable table = new LeadershipTable(1, 10);
    private final List<RaftGroupId> needed = new ArrayList<>();
    private final KnownLeaders leaders =
            new KnownLeaders(() -> image, table, id -> id == 3, id -> id != 2, needed::add);

    private static MetadataImage topicOfFourPartitions() {
        UUID id = new UUID(1, 1);
        ImageBuilder builder =
                new ImageBuilder(MetadataImage.EMPTY).apply(MetadataRecords.topicCreated("t", id, 1, new TreeMap<>()));
        for (int partition = 0; partition < 4; partition++) {
            builder.apply(MetadataRecords.partitionCreated(
                    id, new PartitionImage(partition, group(partition), List.of(new ReplicaId(1, id)))));
        }
        return builder.image();
    }

    private static RaftGroupId group(int partition) {
        return new RaftGroupId(partition + 1);
    }

    @BeforeEach
    void elect() {
        for (int id = 1; id <= 3; id++) {
            table.observe(group(id), 1, id);
        }
    }

    @Test
    void requestForAPartitionWithoutAReachableLeaderHastensItsElection() {
        for (int partition = 0; partition < 4; partition++) {
            leaders.find(new PartitionId("t", partition));
        }

        assertEquals(List.of(group(0), group(2), group(3)), needed);
    }

    @Test
    void metadataRequestHastensTheElectionsOfItsTopic() {
        leaders.onRequested(Objects.requireNonNull(image.topic("t")));

        assertEquals(List.of(group(0), group(2), group(3)), needed);
    }

    @Test
    void anUnreachableBrokerHasFailedOverOnceItsCoordinatorsHaveSuccessors() {
        UUID id = new UUID(2, 2);
        ImageBuilder builder = new ImageBuilder(MetadataImage.EMPTY);
        List<ReplicaId> replicas = new ArrayList<>();
        for (int broker = 1; broker <= 3; broker++) {
            replicas.add(new ReplicaId(broker, id));
            builder.apply(
                    MetadataRecords.brokerRegistered(new BrokerRegistration(broker, id, "a:1", "a:2", "", false)));
        }
        MetadataImage cluster = builder.apply(MetadataRecords.topicCreated("__transactions", id, 3, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(id, new PartitionImage(0, group(2), replicas)))
                .image();
        var inMajority = new KnownLeaders(() -> cluster, table, _ -> false, broker -> broker != 2, needed::add);
        var cutOff = new KnownLeaders(() -> cluster, table, _ -> false, broker -> broker == 1, needed::add);

        assertFalse(inMajority.hasFailedOver(2), "it still leads");
        table.observe(group(2), 2, Leadership.UNKNOWN);
        assertFalse(inMajority.hasFailedOver(2), "the election has not ended");
        table.observe(group(2), 2, 1);
        assertTrue(inMajority.hasFailedOver(2));
        assertFalse(inMajority.hasFailedOver(3));
        assertFalse(cutOff.hasFailedOver(2));
    }

    @Test
    void monitoringHastensNothing() {
        leaders.leader(group(0));

        assertEquals(List.of(), needed);
    }
}
