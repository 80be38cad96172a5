package dev.balsa.client.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class BalsaAdminTest {
    /** A call hangs if it waits for a frozen broker or retries a permanent error. */
    private static BalsaAdmin admin(FakeCluster cluster) {
        return admin(cluster, 3_600_000);
    }

    private static BalsaAdmin admin(FakeCluster cluster, int timeoutMs) {
        return new BalsaAdmin(
                Map.of(
                        AdminOptions.BOOTSTRAP_SERVERS,
                        cluster.bootstrap(),
                        AdminOptions.RETRY_BACKOFF_MS,
                        2,
                        AdminOptions.REQUEST_TIMEOUT_MS,
                        timeoutMs,
                        AdminOptions.DEFAULT_API_TIMEOUT_MS,
                        timeoutMs),
                cluster.channels(),
                new Random(1));
    }

    @Test
    void createsListsAndDeletesTopics() {
        try (FakeCluster cluster = new FakeCluster(3);
                BalsaAdmin admin = admin(cluster)) {
            TopicDescription created = admin.createTopic(new NewTopic("a", 2, 3));
            assertEquals(2, created.partitions().size());
            assertEquals(List.of("a warning"), created.warnings());
            for (String name : List.of("b", "c", "d", "e")) {
                admin.createTopic(new NewTopic(name, 1, 3));
            }
            assertEquals(
                    List.of("a", "b", "c", "d", "e"),
                    admin.listTopics().stream().map(TopicListing::name).toList());
            assertEquals(5, admin.addPartitions("a", 5).partitions().size());
            assertEquals(2, admin.describeTopic("a").partitions().get(1).leader());
            admin.deleteTopic("b");
            assertEquals(4, admin.listTopics().size());
        }
    }

    @Test
    void setsAndResetsTopicConfigs() {
        try (FakeCluster cluster = new FakeCluster(2);
                BalsaAdmin admin = admin(cluster)) {
            TopicDescription created = admin.createTopic(new NewTopic("a", 1, 2, Map.of("retention.ms", "5")));
            assertEquals(Map.of("retention.ms", "5"), created.configs());
            TopicDescription altered =
                    admin.alterTopic("a", Map.of("segment.bytes", "2097152"), List.of("retention.ms"));
            assertEquals(Map.of("segment.bytes", "2097152"), altered.configs());
            assertEquals(Map.of("segment.ms", "604800000"), altered.defaultConfigs());
            BalsaException rejected =
                    assertThrows(BalsaException.class, () -> admin.alterTopic("a", Map.of("unknown", "1"), List.of()));
            assertEquals("INVALID_CONFIG", rejected.reason());
        }
    }

    @Test
    void listsOffsetsAndDeletesRecords() {
        try (FakeCluster cluster = new FakeCluster(1);
                BalsaAdmin admin = admin(cluster)) {
            admin.createTopic(new NewTopic("a", 1, 1));
            TopicPartition partition = new TopicPartition("a", 0);
            assertEquals(0, admin.listOffset(partition, new OffsetSpec.Earliest()));
            assertEquals(-1, admin.listOffset(partition, new OffsetSpec.Timestamp(0)));
            RecordBatchBuilder batch = new RecordBatchBuilder(0);
            for (int i = 0; i < 5; i++) {
                batch.append(1_000 + i, null, ByteBuffer.allocate(3), List.of());
            }
            cluster.append(partition, batch.build(ProducerStamp.NONE));
            assertEquals(5, admin.listOffset(partition, new OffsetSpec.Latest()));
            assertEquals(3, admin.listOffset(partition, new OffsetSpec.Timestamp(1_003)), "exact to the record");
            assertEquals(2, admin.deleteRecords(partition, 2));
            assertEquals(2, admin.listOffset(partition, new OffsetSpec.Earliest()));
            // The client resolves the end offset, so that a retry cannot delete more.
            assertEquals(5, admin.deleteRecords(partition, -1));
            BalsaException unknown = assertThrows(
                    BalsaException.class,
                    () -> admin.listOffset(new TopicPartition("nowhere", 0), new OffsetSpec.Latest()));
            assertEquals("UNKNOWN_TOPIC", unknown.reason());
        }
    }

    @Test
    void failsFastWithBrokerReason() {
        try (FakeCluster cluster = new FakeCluster(1);
                BalsaAdmin admin = admin(cluster)) {
            admin.createTopic(new NewTopic("a", 1, 1));
            BalsaException exists =
                    assertThrows(BalsaException.class, () -> admin.createTopic(new NewTopic("a", 1, 1)));
            assertEquals("TOPIC_EXISTS", exists.reason());
            BalsaException unknown = assertThrows(BalsaException.class, () -> admin.describeTopic("nowhere"));
            assertEquals("UNKNOWN_TOPIC", unknown.reason());
        }
    }

    @Test
    void firstCallSkipsFrozenBootstrapServers() {
        try (FakeCluster cluster = new FakeCluster(3);
                BalsaAdmin admin = admin(cluster)) {
            cluster.freeze(1);
            cluster.freeze(2);
            assertEquals(List.of(), admin.listTopics());
        }
    }

    @Test
    void failsOverToAnotherBroker() {
        try (FakeCluster cluster = new FakeCluster(3);
                BalsaAdmin admin = admin(cluster);
                BalsaAdmin withShortTimeout = admin(cluster, 500)) {
            cluster.kill(1, null);
            cluster.kill(2, null);
            assertEquals("fake", admin.describeCluster().clusterId());
            cluster.kill(3, null);
            BalsaException unreachable = assertThrows(BalsaException.class, withShortTimeout::describeCluster);
            assertEquals("UNREACHABLE", unreachable.reason());
        }
    }
}
