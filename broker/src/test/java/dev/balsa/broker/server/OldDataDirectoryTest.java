package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.testing.Batches;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.log.StoreInspection;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens data directories of older versions. The scripts in {@code compatibility} describe their contents. */
class OldDataDirectoryTest {
    private static final Instant LEVEL_1_WRITTEN = Instant.parse("2026-12-25T12:05:00Z");
    private static final Instant LEVEL_4_WRITTEN = Instant.parse("2026-12-26T11:23:00Z");

    private static final int JOURNAL_FORMAT_AT = 62;

    @TempDir
    private Path directory;

    @Test
    void level1ContentsSurviveOpeningAndRaisingTheFeatureLevel() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1);
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)))) {
            Path data = brokers.directory(1);
            extractFixture(FeatureLevel.BASELINE, data);
            try (StoreInspection store = StoreInspection.open(new NioFileIo(), data)) {
                assertTrue(
                        store.replicas().stream()
                                .anyMatch(replica -> !replica.directEntries().isEmpty()),
                        "the fixture needs journal record type 11");
            }

            try (Node _ = start(brokers, LEVEL_1_WRITTEN)) {
                assertContents(brokers, admin);
                assertEquals(
                        FeatureLevel.BASELINE,
                        admin.maintenance().describeFeatures().level());
                assertEquals(
                        ErrorReason.UNSUPPORTED_VERSION,
                        TransactionCalls.reason(() -> new TransactionCalls(brokers, 1).init("tx", 0)));
            }
            assertEquals(3, newestJournalFormat(data), "the old version must still be able to read the journal");

            try (Node _ = start(brokers, LEVEL_1_WRITTEN)) {
                admin.maintenance().upgradeFeatures(FeatureLevel.LATEST);
            }
            try (Node _ = start(brokers, LEVEL_1_WRITTEN)) {
                assertContents(brokers, admin);
                assertEquals(
                        FeatureLevel.LATEST,
                        admin.maintenance().describeFeatures().level());
                assertEquals(
                        11,
                        BrokerCalls.produceWithRetry(brokers, 1, "orders", 0, "new")
                                .getBaseOffset());
            }
            assertEquals(4, newestJournalFormat(data));
        }
    }

    @Test
    void level4ContentsSurviveOpeningRaisingTheFeatureLevelAndLosingTheStateDatabase() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1);
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)))) {
            Path data = brokers.directory(1);
            extractFixture(FeatureLevel.MEMBERSHIP, data);
            try (Node _ = start(brokers, LEVEL_4_WRITTEN)) {
                assertLevel4Contents(brokers, admin);
                assertEquals(
                        FeatureLevel.MEMBERSHIP,
                        admin.maintenance().describeFeatures().level());
                admin.maintenance().upgradeFeatures(FeatureLevel.LATEST);
            }

            Files.move(data.resolve("state"), directory.resolve("lost"));
            try (Node node = start(brokers, LEVEL_4_WRITTEN)) {
                assertLevel4Contents(brokers, admin);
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

    private static void assertLevel4Contents(LocalBrokers brokers, BalsaAdmin admin) {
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

    /** @param written stops the clock, so that the fixture's offsets, transactions and producer state do not expire */
    private static Node start(LocalBrokers brokers, Instant written) throws Exception {
        BrokerDependencies machine = BrokerDependencies.system();
        return Node.start(
                BrokerSettings.of(
                        new ConfigReader().overrides(brokers.options(1)).read()),
                new BrokerDependencies(
                        machine.clock(),
                        InstantSource.fixed(written),
                        machine.seeds(),
                        machine.files(),
                        machine.ids(),
                        machine.platform()),
                Assertions::fail);
    }

    private static void assertContents(LocalBrokers brokers, BalsaAdmin admin) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> admin.describeCluster().isHealthy());
        assertEquals(Map.of("retention.ms", "-1"), admin.describeTopic("orders").configs());
        assertEquals(Map.of(new TopicPartition("orders", 0), 4L), admin.groups().committed("billing"));

        ByteBuffer firstBatch = Batches.bytes(new ProducerStamp(1, (short) 0, 0, false), "first");
        PartitionWriteResult retry = ProduceServiceGrpc.newBlockingStub(brokers.channel(1))
                .withWaitForReady()
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .produce(ProduceRequest.newBuilder()
                        .addWrites(PartitionWrite.newBuilder()
                                .setTarget(BrokerCalls.target("orders", 0))
                                .setEncodedBatch(ByteString.copyFrom(firstBatch)))
                        .build())
                .getResults(0);
        assertTrue(retry.getAppended().getDuplicate(), retry::toString);

        assertEquals("first 1 2 3 4 5 6 7 8 9 last", String.join(" ", BrokerCalls.fetchAll(brokers, 1, "orders", 0)));
        assertEquals(Collections.nCopies(81, "0".repeat(200_000)), BrokerCalls.fetchAll(brokers, 1, "large", 0));
    }

    private static int newestJournalFormat(Path data) throws IOException {
        int newest = 0;
        try (Stream<Path> files = Files.list(data.resolve("journal"))) {
            for (Path file : files.toList()) {
                ByteBuffer blocks = ByteBuffer.wrap(Files.readAllBytes(file));
                for (int at = JOURNAL_FORMAT_AT; at < blocks.limit(); at += FileIo.BLOCK_BYTES) {
                    newest = Math.max(newest, blocks.getShort(at));
                }
            }
        }
        return newest;
    }

    static void extractFixture(int featureLevel, Path data) throws IOException {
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
