package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.ConfigsChanged;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.PartitionCreated;
import dev.balsa.proto.internal.v1.PartitionTruncated;
import dev.balsa.proto.internal.v1.ReassignmentStarted;
import dev.balsa.proto.internal.v1.ReplicasChanged;
import dev.balsa.proto.internal.v1.SecurityChanged;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataRecordsTest {
    private static final UUID TOPIC = new UUID(-1, 2);
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final List<ReplicaId> REPLICAS = List.of(new ReplicaId(1, new UUID(3, -4)));

    @Test
    void imageHasTheValuesThatTheRecordsWereBuiltFrom() throws MetadataFormatException {
        var random = new RandomMetadataRecords(new Random(Long.getLong("seed", 1)));
        for (int round = 0; round < 200; round++) {
            BrokerRegistration broker = random.registration();
            ClusterMembership goals = random.goals(TOPIC);
            SecurityEntry entry = random.securityEntry();
            var options = new TreeMap<>(Map.of("a", "1", "b", "" + round));
            var partition = new PartitionImage(
                    0,
                    GROUP,
                    REPLICAS,
                    PartitionImage.Origin.values()[round % 3],
                    List.of(2),
                    List.of(broker.replicaId()),
                    round,
                    List.of(new LogTruncation(5, 6)),
                    Optional.of(new RestoreSource("key", 7, 8)));
            var queue = new QueueImage(9, "workers", TOPIC, List.of(10L), round % 2 == 0);
            var epoch = new OwnershipEpoch(11, -12, 13);

            MetadataImage image = replay(
                    MetadataRecords.brokerRegistered(broker),
                    MetadataRecords.membershipChanged(goals),
                    MetadataRecords.securityChanged(entry, false),
                    MetadataRecords.configsChanged(ConfigScope.group("workers"), options),
                    MetadataRecords.topicCreated("orders", TOPIC, 3, options),
                    MetadataRecords.partitionCreated(TOPIC, partition),
                    MetadataRecords.queueCreated(queue),
                    MetadataRecords.ownershipAdvanced(epoch));

            assertEquals(broker, image.broker(broker.id()));
            assertEquals(goals, image.membership());
            assertEquals(Map.of(entry.key(), entry), image.security().entries());
            assertEquals(options, image.configs(ConfigScope.group("workers")));
            assertEquals(
                    new TopicImage("orders", TOPIC, TOPIC, 3, options, List.of(partition), null),
                    image.topic("orders"));
            assertEquals(Map.of(queue.id(), queue), image.queues().byId());
            assertEquals(epoch, image.ownershipEpoch());
        }
    }

    @Test
    void truncationSurvivesAReassignment() throws MetadataFormatException {
        var truncation = new LogTruncation(100, 20);

        MetadataImage image = replay(
                MetadataRecords.topicCreated("orders", TOPIC, 1, new TreeMap<>()),
                MetadataRecords.partitionCreated(TOPIC, new PartitionImage(0, GROUP, REPLICAS)),
                MetadataRecords.partitionTruncated(GROUP, truncation),
                MetadataRecords.reassignmentStarted(GROUP, List.of(2)),
                MetadataRecords.replicasChanged(GROUP, REPLICAS));

        assertEquals(
                List.of(truncation),
                image.partitions().firstEntry().getValue().partition().truncations());
    }

    @Test
    void parsingRejectsInvalidGroupIdsAndUnknownValues() {
        for (MetadataRecord.Builder invalid : List.of(
                MetadataRecord.newBuilder().setPartitionCreated(PartitionCreated.getDefaultInstance()),
                MetadataRecord.newBuilder().setReassignmentStarted(ReassignmentStarted.getDefaultInstance()),
                MetadataRecord.newBuilder().setReplicasChanged(ReplicasChanged.getDefaultInstance()),
                MetadataRecord.newBuilder().setPartitionTruncated(PartitionTruncated.getDefaultInstance()),
                MetadataRecord.newBuilder()
                        .setConfigsChanged(ConfigsChanged.newBuilder().setType("OTHER")),
                MetadataRecord.newBuilder().setSecurityChanged(SecurityChanged.getDefaultInstance()),
                MetadataRecord.newBuilder()
                        .setSecurityChanged(
                                SecurityChanged.newBuilder().setAcl(SecurityChanged.Rule.getDefaultInstance())))) {
            assertThrows(MetadataFormatException.class, () -> replay(invalid.build()), invalid::toString);
        }
    }

    private static MetadataImage replay(MetadataRecord... records) throws MetadataFormatException {
        ImageBuilder builder = new ImageBuilder(MetadataImage.EMPTY);
        for (MetadataRecord record : records) {
            builder.apply(MetadataRecords.parse(ByteBuffer.wrap(record.toByteArray())));
        }
        return builder.image();
    }
}
