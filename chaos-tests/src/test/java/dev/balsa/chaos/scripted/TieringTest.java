package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.tiering.ReplicaTiering;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Uploads, local deletion and retention of tiered topics. */
class TieringTest {
    private static final long RESERVE_BYTES = 128 << 10;
    private static final Map<String, String> NOTHING_LOCAL = Map.of("local.retention.bytes", "0");
    private static final Map<String, String> DISABLED =
            Map.of("remote.storage.enable", "false", "remote.log.delete.on.disable", "true");

    private ScriptedCluster cluster;
    private ScriptedStore store;

    private TieredTopic start(int count, Map<String, String> options) {
        cluster = new ScriptedCluster(count, count).withObjectStore().startAll();
        store = cluster.store();
        return new TieredTopic(cluster, "events").create(options);
    }

    @Test
    void aReplacedBrokerCopiesOnlyTheTailAndKeepsTheLogStart() {
        TieredTopic topic = start(3, NOTHING_LOCAL);
        topic.fillTo(5);
        topic.awaitLocalStart(4);

        cluster.kill(3);
        cluster.broker(3).wipe();
        cluster.start(3);
        topic.moveLeaderTo(3);

        assertEquals(1, topic.files(3).size());
        topic.fillTo(7);
        topic.awaitUploaded(6);
        topic.awaitRecords(0, 7);
        assertEquals(12, topic.objects("").size());
    }

    @Test
    void anUnavailableStoreIsAProblemOnlyIfItHasTheOnlyCopy() {
        TieredTopic topic = start(1, Map.of());
        topic.fillTo(3);
        topic.awaitUploaded(2);
        store.failAll();
        topic.fillTo(4);
        cluster.eventually(() -> assertTrue(cluster.via(1)
                .health()
                .getWarningsList()
                .toString()
                .contains("broker 1 cannot use the object store, so uploads and backups fail")));
        assertTrue(cluster.via(1).health().getHealthy());

        store.heal();
        topic.alter(NOTHING_LOCAL);
        topic.awaitLocalStart(3);
        store.failAll();
        cluster.eventually(
                () -> assertTrue(cluster.via(1).fetch(topic.name(), 0, 0).hasError()));
        cluster.eventually(() -> assertTrue(cluster.via(1)
                .health()
                .getProblemsList()
                .toString()
                .contains("broker 1 cannot use the object store, so reads of tiered records fail")));
    }

    @Test
    void localCopiesOutlastAnOutageAndReplaceCorruptObjects() {
        TieredTopic topic = start(1, Map.of());
        topic.fillTo(4);
        topic.awaitUploaded(3);
        store.corrupt(topic.objects(".log").get(1), TieredTopic.RECORD_BYTES / 2);
        store.lose(topic.objects(".log").get(0));
        store.lose(topic.objects(".idx").get(2));

        store.failAll();
        topic.alter(NOTHING_LOCAL);
        topic.awaitError("segments are not deleted");
        assertEquals(0, topic.status().localStartOffset());

        store.heal();
        topic.awaitLocalStart(3);
        cluster.kill(1);
        cluster.start(1);
        topic.awaitRecords(0, 4);
        assertEquals(6, topic.objects("").size());
    }

    @Test
    void aCorruptUploadIsRepeated() throws IOException {
        TieredTopic topic = start(1, Map.of());
        AtomicBoolean isFirst = new AtomicBoolean(true);
        // No call fails, but the first segment is corrupted just before the broker reads it back.
        store.fail((operation, key) -> {
            if (operation.equals("get") && key.endsWith(".log") && isFirst.getAndSet(false)) {
                store.corrupt(key, TieredTopic.RECORD_BYTES / 2);
            }
            return false;
        });
        topic.fillTo(2);
        topic.awaitUploaded(1);
        assertFalse(isFirst.get());
        cluster.assertReached(RareBranch.UPLOAD_VERIFICATION_FAILED);
        assertArrayEquals(
                cluster.broker(1).disk().content(topic.files(1).getFirst()),
                // The retry has a later upload id if the garbage collector has asked for the floor in between.
                store.get(topic.objects(".log").getLast()));
    }

    @Test
    void retentionCountsEachSegmentOnceAndPassesThoseThatWereNeverUploaded() {
        TieredTopic topic = start(1, Map.of("local.retention.bytes", "1500000"));
        cluster.via(1).produce(topic.name(), 0, "shares the first segment");
        topic.fillTo(8);
        topic.awaitLocalStart(5);
        topic.deleteBefore(1);
        cluster.kill(1);
        cluster.start(1);
        topic.awaitRecords(1, 8);

        topic.alter(Map.of("retention.bytes", Integer.toString(5 * TieredTopic.RECORD_BYTES)));
        topic.awaitRecords(3, 8);
        topic.awaitUploaded(4);

        store.failAll();
        topic.fillTo(14);
        topic.awaitRecords(9, 14);
        assertEquals(0, topic.status().remoteSegments());
        store.heal();
        topic.awaitLocalStart(11);
        topic.awaitRecords(9, 14);

        topic.alter(Map.of("retention.ms", "1"));
        cluster.eventually(() -> assertEquals(14, topic.logStart()));
        topic.awaitUploaded(0);
    }

    @Test
    void tieringIsSwitchedOffAndOnAndThenToCompaction() {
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
        cluster.eventually(() -> assertEquals(6, topic.replica(1).recovery().compactedOffset()));
        assertEquals(4, topic.logStart());

        topic.alter(Map.of("remote.storage.enable", "true", "cleanup.policy", "delete"));
        topic.awaitError("has been compacted");
    }

    @Test
    void aReplicaWithoutItsStateNeitherHidesNorDeletesRemoteRecords() throws IOException {
        TieredTopic topic = start(1, NOTHING_LOCAL);
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        topic.restartWithoutState(1);
        topic.awaitRecords(0, 3);

        topic.restartWithoutStateAndSnapshots(1);
        cluster.eventually(() ->
                assertTrue(cluster.via(1).health().getProblemsList().toString().contains("has lost its state")));
        assertTrue(cluster.via(1)
                .health()
                .getProblemsList()
                .toString()
                .contains("broker 1 cannot read all tiered records"));
        topic.fillTo(5);
        topic.awaitLocalStart(4);
        assertEquals(0, topic.logStart());
        assertTrue(cluster.via(1).fetch(topic.name(), 0, 0).hasError());

        topic.deleteBefore(2);
        topic.awaitUploaded(2);
        topic.awaitRecords(2, 5);
    }

    @Test
    void theSnapshotFileOfAPeerRevivesAReplicaWithoutItsState() throws IOException {
        TieredTopic topic = start(3, NOTHING_LOCAL);
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        topic.alter(Map.of("local.retention.bytes", "-2"));
        // Without broker 3, the replica is not rebuilt.
        cluster.kill(3);
        topic.restartWithoutStateAndSnapshots(1);
        cluster.eventually(() -> assertTrue(
                ReplicaTiering.of(topic.replica(1)).corruptObject().toString().contains("has lost its state")));
        // Broker 1 has to lead, since only it and broker 2 have the last record. It then yields.
        cluster.eventually(() -> assertEquals(2, topic.leader()));
        topic.fillTo(4);
        cluster.kill(2);
        cluster.start(3);
        cluster.eventually(() -> assertEquals(3, topic.leader()));

        cluster.kill(1);
        cluster.broker(1).deleteState();
        copySnapshotFiles(cluster.broker(3), cluster.broker(1));
        cluster.start(1);
        topic.moveLeaderTo(1);
        topic.awaitRecords(0, 4);
    }

    @Test
    void fullDisksAreFreedAfterAnOutage() {
        TieredTopic topic = start(3, Map.of("local.retention.bytes", "1000000"));
        store.failAll();
        topic.fillTo(5);
        leaveFullFollowerBehind(topic);
        List.of(1, 2).forEach(id -> cluster.broker(id).disk().leaveFree(RESERVE_BYTES * 15 / 16));
        cluster.eventually(
                () -> assertTrue(cluster.via(1).tryProduce(topic.name(), 0, "x").hasError()));

        store.heal();
        cluster.eventually(() -> assertEquals(
                List.of(2, 2), List.of(topic.files(1).size(), topic.files(2).size())));

        // Broker 3 knows no remote segment. It gets a snapshot once the local start passes its log.
        topic.alter(Map.of("local.retention.ms", "1"));
        cluster.eventually(() -> assertEquals(1, topic.files(3).size()));
        topic.awaitRecords(0, 5);
    }

    @Test
    void aFullFollowerDeletesSegmentsWithoutTheirRelease() {
        TieredTopic topic = start(3, Map.of());
        topic.fillTo(5);
        cluster.eventually(() -> assertEquals(4, topic.replica(3).tiering().remoteSegments()));
        leaveFullFollowerBehind(topic);
        // The disk stays full whatever the follower deletes. Otherwise it would catch up and apply the release.
        cluster.broker(3).disk().reportFree(RESERVE_BYTES * 5 / 8);
        topic.alter(NOTHING_LOCAL);
        topic.awaitLocalStart(4);
        assertEquals(0, topic.replica(3).tiering().localStartOffset());
    }

    private static void copySnapshotFiles(ScriptedBroker from, ScriptedBroker to) throws IOException {
        for (String name : from.disk().list(from.path("snapshots"))) {
            to.copyFrom(from, "snapshots/" + name);
        }
    }

    private void leaveFullFollowerBehind(TieredTopic topic) {
        topic.moveLeaderTo(1);
        cluster.broker(3).disk().leaveFree(RESERVE_BYTES * 5 / 8);
        cluster.eventually(() -> {
            cluster.via(1).produce(topic.name(), 0, "missed");
            assertTrue(cluster.via(1).health().getProblemsList().toString().contains("once its disk has space"));
        });
    }
}
