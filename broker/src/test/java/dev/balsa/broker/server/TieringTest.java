package dev.balsa.broker.server;

import static dev.balsa.broker.server.TieredTopic.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.testing.MemoryObjectStore;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uploads, local deletion and retention of tiered topics, on real brokers. */
@Tag("full")
class TieringTest {
    private static final Map<String, String> NOTHING_LOCAL = Map.of("local.retention.bytes", "0");
    private static final Map<String, String> DISABLED =
            Map.of("remote.storage.enable", "false", "remote.log.delete.on.disable", "true");

    @TempDir
    private Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private final List<ScriptedDisk> disks = List.of(new ScriptedDisk(), new ScriptedDisk(), new ScriptedDisk());
    private LocalBrokers brokers;

    private TieredTopic start(int count, Map<String, String> options) throws Exception {
        brokers = new LocalBrokers(directory, count, count)
                .objectStore(store)
                .option("log.retention.check.interval.ms", "100")
                .option("object.store.timeout.ms", "2000");
        for (int id = 1; id <= count; id++) {
            brokers.start(id, disks.get(id - 1));
        }
        BrokerCalls.awaitReady(brokers);
        return new TieredTopic(brokers, store, "events").create(options);
    }

    @AfterEach
    void stop() {
        List<String> fatal = List.copyOf(brokers.fatal());
        brokers.close();
        assertEquals(List.of(), fatal);
    }

    @Test
    void aReplacedBrokerCopiesOnlyTheTailAndKeepsTheLogStart() throws Exception {
        TieredTopic topic = start(3, NOTHING_LOCAL);
        topic.fillTo(5);
        topic.awaitLocalStart(4);

        brokers.kill(3);
        brokers.replaceDisk(3);
        brokers.start(3);
        topic.moveLeaderTo(3);

        assertEquals(1, topic.files(3).size());
        topic.fillTo(7);
        topic.awaitUploaded(6);
        topic.awaitRecords(0, 7);
        assertEquals(12, topic.objects("").size());
    }

    @Test
    void localCopiesOutlastAnOutageAndReplaceDamagedObjects() throws Exception {
        TieredTopic topic = start(1, Map.of());
        topic.fillTo(4);
        topic.awaitUploaded(3);
        store.corrupt(topic.objects(".log").get(1), TieredTopic.RECORD_BYTES / 2);
        store.lose(topic.objects(".log").get(0));
        store.lose(topic.objects(".idx").get(2));

        store.setDown(true);
        topic.alter(NOTHING_LOCAL);
        topic.awaitError("segments are not deleted");
        assertEquals(0, topic.status().localStartOffset());

        store.setDown(false);
        topic.awaitLocalStart(3);
        brokers.kill(1);
        brokers.start(1);
        topic.awaitRecords(0, 4);
        assertEquals(6, topic.objects("").size());
    }

    @Test
    void aCorruptSegmentIsRepairedBeforeItsUploadAndIdleReplicasSleep() throws Exception {
        TieredTopic topic = start(3, Map.of("remote.log.copy.disable", "true"));
        topic.fillTo(3);
        int leader = topic.leader();
        eventually(() -> assertEquals(3, topic.files(leader).size()));
        Path segment = topic.files(leader).getFirst();
        byte[] intact = Files.readAllBytes(segment);
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(TieredTopic.RECORD_BYTES / 2);
            file.write('y');
        }
        assertEquals(List.of(), topic.objects(""));

        topic.alter(Map.of("remote.log.copy.disable", "false"));
        topic.awaitUploaded(2);
        assertEquals(2, topic.objects(".log").size());
        assertArrayEquals(intact, store.contents("").get(topic.objects(".log").getFirst()));

        awaitQuiescence();
        topic.alter(Map.of("local.retention.ms", "1"));
        topic.awaitLocalStart(3);
        awaitQuiescence();
        topic.awaitRecords(0, 3);
    }

    private void awaitQuiescence() {
        eventually(() -> assertTrue(
                brokers.runningIds().stream().allMatch(id -> brokers.broker(id).awakeReplicas() == 0)));
    }

    @Test
    void anUploadThatHangsIsAbandonedAndOneThatIsDamagedIsRepeated() throws Exception {
        TieredTopic topic = start(1, Map.of());
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Runnable resume = store.block(call -> call.operation() == MemoryObjectStore.Operation.PUT
                && call.key().endsWith(".log")
                && isFirst.getAndSet(false));
        try {
            topic.fillTo(3);
            eventually(() -> assertTrue(topic.status().uploadLagBytes() > 2 * TieredTopic.RECORD_BYTES
                    && topic.status().uploadLagMs() > 0));
            topic.awaitUploaded(2);
        } finally {
            resume.run();
        }

        isFirst.set(true);
        store.setFaults(call -> {
            if (call.operation() == MemoryObjectStore.Operation.GET
                    && call.key().endsWith(".log")
                    && isFirst.getAndSet(false)) {
                store.corrupt(call.key(), TieredTopic.RECORD_BYTES / 2);
            }
            return MemoryObjectStore.Outcome.SUCCEED;
        });
        topic.fillTo(4);
        topic.awaitUploaded(3);
        assertFalse(isFirst.get());
        assertArrayEquals(
                Files.readAllBytes(topic.files(1).get(2)),
                store.contents("").get(topic.objects(".log").get(2)));
    }

    @Test
    void retentionCountsEachSegmentOnceAndPassesThoseThatWereNeverUploaded() throws Exception {
        TieredTopic topic = start(1, Map.of("local.retention.bytes", "1500000"));
        BrokerCalls.produceWithRetry(brokers, 1, topic.name(), 0, "shares the first segment");
        topic.fillTo(8);
        topic.awaitLocalStart(5);
        topic.deleteBefore(1);
        brokers.kill(1);
        brokers.start(1);
        topic.awaitRecords(1, 8);

        topic.alter(Map.of("retention.bytes", Integer.toString(5 * TieredTopic.RECORD_BYTES)));
        topic.awaitRecords(3, 8);
        topic.awaitUploaded(4);

        store.setDown(true);
        topic.fillTo(14);
        topic.awaitRecords(9, 14);
        assertEquals(0, topic.status().remoteSegments());
        store.setDown(false);
        topic.awaitLocalStart(11);
        topic.awaitRecords(9, 14);

        topic.alter(Map.of("retention.ms", "1"));
        eventually(() -> assertEquals(14, topic.logStart()));
        topic.awaitUploaded(0);
    }

    @Test
    void tieringIsSwitchedOffAndOnAndThenToCompaction() throws Exception {
        TieredTopic topic = start(1, Map.of("local.retention.bytes", "1000000"));
        topic.fillTo(4);
        topic.awaitLocalStart(2);
        topic.alter(DISABLED);
        topic.awaitUploaded(0);
        topic.awaitRecords(2, 4);

        topic.alter(Map.of("remote.storage.enable", "true"));
        topic.fillTo(6);
        topic.awaitLocalStart(4);
        topic.awaitRecords(2, 6);

        topic.alter(
                Map.of("remote.storage.enable", "false", "cleanup.policy", "compact", "max.compaction.lag.ms", "1"));
        eventually(() -> assertEquals(6, topic.replica(1).recovery().compactedOffset()));
        assertEquals(4, topic.logStart());

        topic.alter(Map.of("remote.storage.enable", "true", "cleanup.policy", "delete"));
        topic.awaitError("has been compacted");
    }

    @Test
    void aReplicaWithoutItsStateNeitherHidesNorDeletesRemoteRecords() throws Exception {
        TieredTopic topic = start(1, NOTHING_LOCAL);
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        restartWithout("first", "state");
        topic.awaitRecords(0, 3);

        restartWithout("second", "state", "snapshots");
        eventually(() -> assertTrue(
                BrokerCalls.cluster(brokers, 1).getProblemsList().toString().contains("has lost its state")));
        topic.fillTo(5);
        topic.awaitLocalStart(4);
        assertEquals(0, topic.logStart());
        assertTrue(topic.fetch(0).hasError());

        topic.deleteBefore(2);
        topic.awaitUploaded(2);
        topic.awaitRecords(2, 5);
    }

    @Test
    void theSnapshotFileOfAPeerRevivesAReplicaWithoutItsState() throws Exception {
        TieredTopic topic = start(3, NOTHING_LOCAL);
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        restartWithout("first", "state", "snapshots");
        eventually(() -> assertTrue(topic.replica(1).corruptObject().contains("has lost its state")));
        // Broker 1 has to lead, since only it and broker 2 have the last record. It then yields.
        topic.alter(Map.of("local.retention.bytes", "-2"));
        topic.moveLeaderTo(2);
        brokers.kill(3);
        topic.fillTo(4);
        brokers.kill(2);
        brokers.start(3);
        eventually(() -> assertEquals(3, topic.leader()));

        brokers.stop(1);
        Files.move(brokers.directory(1).resolve("state"), directory.resolve("rebuilt-state"));
        try (Stream<Path> files = Files.list(brokers.directory(3).resolve("snapshots"))) {
            for (Path file : files.toList()) {
                Files.write(
                        brokers.directory(1).resolve("snapshots").resolve(file.getFileName()),
                        Files.readAllBytes(file));
            }
        }
        brokers.start(1);
        topic.moveLeaderTo(1);
        topic.awaitRecords(0, 4);
    }

    @Test
    void fullDisksAreFreedAfterAnOutage() throws Exception {
        TieredTopic topic = start(3, Map.of("local.retention.bytes", "1000000"));
        store.setDown(true);
        topic.fillTo(5);
        leaveFullFollowerBehind(topic);
        disks.forEach(disk -> disk.reportFree(30 << 20));
        eventually(() ->
                assertTrue(BrokerCalls.produce(brokers, 1, topic.name(), 0, "x").hasError()));

        store.setDown(false);
        eventually(() -> assertEquals(
                List.of(2, 2), List.of(topic.files(1).size(), topic.files(2).size())));

        // Broker 3 knows no remote segment. It gets a snapshot once the local start passes its log.
        topic.alter(Map.of("local.retention.ms", "1"));
        eventually(() -> assertEquals(1, topic.files(3).size()));
        topic.awaitRecords(0, 5);
    }

    @Test
    void aFullFollowerDeletesSegmentsWithoutTheirRelease() throws Exception {
        TieredTopic topic = start(3, Map.of());
        topic.fillTo(5);
        eventually(() -> assertEquals(4, topic.replica(3).tiering().remoteSegments()));
        leaveFullFollowerBehind(topic);
        topic.alter(NOTHING_LOCAL);
        topic.awaitLocalStart(4);
        assertEquals(0, topic.replica(3).tiering().localStartOffset());
    }

    private void leaveFullFollowerBehind(TieredTopic topic) {
        topic.moveLeaderTo(1);
        disks.get(2).reportFree(20 << 20);
        eventually(() -> {
            BrokerCalls.produceWithRetry(brokers, 1, topic.name(), 0, "missed");
            assertTrue(
                    BrokerCalls.cluster(brokers, 1).getProblemsList().toString().contains("once its disk has space"));
        });
    }

    private void restartWithout(String label, String... names) throws Exception {
        brokers.stop(1);
        for (String name : names) {
            Files.move(brokers.directory(1).resolve(name), directory.resolve(label + "-" + name));
        }
        brokers.start(1);
    }
}
