package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.ReplicaAssignment;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Opens data directories of older versions. The scripts in {@code compatibility} describe their contents. */
@Tag("full")
class OldDataDirectoryTest {
    private static final Instant WRITTEN = Instant.parse("2026-12-27T05:16:00Z");

    @TempDir
    private Path directory;

    @Test
    void directoryBelowTheBaselineIsRejected() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            extractFixture(4, brokers.directory(1));

            String message =
                    assertThrows(ConfigException.class, () -> start(brokers)).toString();

            assertTrue(message.contains("the cluster is at feature level 4"), message);
            assertTrue(message.contains("balsa cluster features --upgrade"), message);
        }
    }

    @Test
    void level8ContentsSurviveOpeningRaisingTheFeatureLevelAndLosingTheStateDatabase() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1);
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)))) {
            Path data = brokers.directory(1);
            extractFixture(8, data);
            try (Node _ = start(brokers)) {
                assertContents(brokers, admin);
                assertEquals(
                        FeatureLevel.BASELINE,
                        admin.maintenance().describeFeatures().level());
                admin.alterTopic("empty", Map.of("max.message.bytes", "8MiB"), List.of());
                String tooLarge = BrokerCalls.produce(brokers, 1, "empty", 0, "x".repeat(3 << 20))
                        .getError()
                        .getMessage();
                assertTrue(tooLarge.contains("below feature level 9"), tooLarge);
                admin.maintenance().upgradeFeatures(FeatureLevel.LATEST);
            }

            Files.move(data.resolve("state"), directory.resolve("lost"));
            try (Node node = start(brokers)) {
                assertContents(brokers, admin);
                assertEquals(FeatureLevel.LATEST, node.broker().image().featureLevel());
                assertEquals(
                        BrokerState.DRAINED, node.broker().image().membership().state(1));

                TransactionCalls client = new TransactionCalls(brokers, 1);
                client.init("open", 60_000);
                BrokerCalls.produceWithRetry(brokers, 1, "orders", 0, "new");
                assertEquals(
                        List.of("1", "2", "3", "committed", "last", "new"),
                        client.readCommitted(BrokerCalls.target("orders", 0)));
            }
        }
    }

    @Test
    void fieldsThatAnOlderControllerWouldIgnoreNeedLevel9() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1);
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)))) {
            extractFixture(8, brokers.directory(1));
            try (Node _ = start(brokers)) {
                assertContents(brokers, admin);
                var topics = TopicServiceGrpc.newBlockingStub(brokers.channel(1));
                var partitions = PartitionServiceGrpc.newBlockingStub(brokers.channel(1));
                var placed = ReplicaAssignment.newBuilder().addReplicas(1);
                var create = CreateTopicRequest.newBuilder().setName("placed").addAssignments(placed);
                var add = AddPartitionsRequest.newBuilder().setName("empty").setPartitions(9);
                var dryRun = add.clone().setValidateOnly(true);
                var move = ReassignPartitionRequest.newBuilder()
                        .setTarget(BrokerCalls.target("empty", 0))
                        .addReplicas(1)
                        .setKeepReplicationFactor(true);
                List<Executable> calls = List.of(
                        () -> topics.createTopic(create.build()),
                        () -> topics.addPartitions(add.addAssignments(placed).build()),
                        () -> topics.addPartitions(dryRun.build()),
                        () -> partitions.reassignPartition(move.build()));
                for (Executable call : calls) {
                    var thrown = assertThrows(StatusRuntimeException.class, call);
                    assertTrue(thrown.toString().contains("needs feature level 9"), thrown.toString());
                }
            }
        }
    }

    private static void assertContents(LocalBrokers brokers, BalsaAdmin admin) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> admin.describeCluster().isHealthy());
        TopicPartition orders = new TopicPartition("orders", 0);
        assertEquals(Map.of(orders, 2L), admin.groups().committed("billing"));
        assertEquals(
                List.of("1", "2", "3", "committed", "aborted", "open", "last"),
                BrokerCalls.fetchAll(brokers, 1, "orders", 0));
        assertEquals(5, admin.listOffset(orders, new OffsetSpec.Latest(), IsolationLevel.READ_COMMITTED));
        assertEquals(List.of(), BrokerCalls.fetchAll(brokers, 1, "empty", 0));
        assertEquals(8, admin.listOffset(new TopicPartition("trimmed", 0), new OffsetSpec.Earliest()));
        assertEquals(
                List.of("kept"), new TransactionCalls(brokers, 1).readCommitted(BrokerCalls.target("trimmed", 0), 8));
    }

    /** Stops the clock, so that the fixture's offsets, transactions and producer state do not expire */
    private static Node start(LocalBrokers brokers) throws Exception {
        BrokerDependencies machine = BrokerDependencies.system();
        return Node.start(
                BrokerSettings.of(
                        new ConfigReader().overrides(brokers.options(1)).read()),
                new BrokerDependencies(
                        machine.clock(),
                        InstantSource.fixed(WRITTEN),
                        machine.seeds(),
                        machine.files(),
                        machine.ids(),
                        machine.platform()),
                Assertions::fail);
    }

    private static void extractFixture(int featureLevel, Path data) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(
                OldDataDirectoryTest.class.getResourceAsStream("/compatibility/level-" + featureLevel + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path path = data.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }
}
