package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.tiering.ReplicaTiering;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupCondition;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ScrubStatus;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scrub, health and the schedule while the object store loses objects. */
class ScrubTest {
    private static final Map<String, String> NOTHING_LOCAL = Map.of("local.retention.bytes", "0");

    private ScriptedCluster cluster;
    private ScriptedStore store;
    private BackupCalls backups;
    private TieredTopic topic;

    private void start(int size, Map<String, String> options) {
        cluster = new ScriptedCluster(size, size).withObjectStore().startAll();
        store = cluster.store();
        backups = new BackupCalls(cluster);
        topic = new TieredTopic(cluster, "events").create(options);
        topic.fillTo(4);
        topic.awaitUploaded(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lost", "corrupt", "rotten"})
    void everyKindOfObjectIsRepairedFromItsCopy(String defect) {
        start(3, Map.of());
        cluster.via(1).commit("readers", "events", 0, 1);
        cluster.via(1).createTopic("table", 1, 3, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"));
        TextCalls.of(cluster)
                .call(
                        ProduceServiceGrpc.getProduceMethod(),
                        "writes {target {topic: 'table'} records {records {key: 'k' value: 'v'}}}");
        for (int id : cluster.running()) {
            cluster.eventually(() -> assertEquals(
                    1, new TieredTopic(cluster, "table").replica(id).recovery().compactedOffset()));
        }
        backups.backUp();
        List<String> keys = store.keys("").stream()
                .filter(key -> !key.matches(".*/markers/.*|.*\\.copy|backup-copies/.*"))
                .toList();
        Map<String, byte[]> before = keys.stream().collect(Collectors.toMap(key -> key, store::get));
        keys.forEach(key -> {
            switch (defect) {
                case "lost" -> store.lose(key);
                case "corrupt" -> store.corrupt(key, 0);
                default -> store.rot(key);
            }
        });

        ScrubStatus scrub = backups.scrub();

        assertEquals(List.of(), scrub.getCorruptionList());
        assertEquals(keys.size(), scrub.getRepairedObjects());
        before.forEach((key, content) -> assertArrayEquals(content, store.get(key), key));
        backups.awaitHealth("OBJECTS_REPAIRED", "uploaded again");
        backups.scrub();
        backups.awaitHealth("OBJECTS_REPAIRED", "");
    }

    @Test
    void aChunkIsRebuiltFromTheSegmentThatItsRecordsHaveBecome() {
        start(1, NOTHING_LOCAL);
        backups.backUp();
        topic.fillTo(6);
        topic.awaitLocalStart(5);
        List<String> chunks = topic.objects(".entries");
        chunks.forEach(store::lose);

        backups.awaitHealth("OBJECTS_REPAIRED", ".entries");
        assertEquals(chunks, topic.objects(".entries"));
    }

    @Test
    void aSegmentIsRebuiltFromTheChunksOfAnEarlierBackup() {
        start(1, NOTHING_LOCAL);
        topic = new TieredTopic(cluster, "late").create(Map.of("remote.storage.enable", "false"));
        topic.fillTo(3);
        backups.backUp();
        topic.alter(Map.of("remote.storage.enable", "true", "local.retention.bytes", "0"));
        topic.awaitLocalStart(2);
        Backup backup = backups.backUp();
        topic.objects(".log").forEach(store::lose);

        backups.complete(backups.restore(backup, "topic: 'late' new_name: 'copy'"));
        new TieredTopic(cluster, "copy").awaitRecords(0, 3);
        topic.awaitRecords(0, 3);
    }

    @Test
    void aSegmentThatNoReplicaHasIsReplacedByTheLeadersOwn() {
        start(1, Map.of());
        String lost = topic.objects(".log").get(1);
        store.lose(lost);
        ReplicaTiering.of(topic.replica(1)).replace(2);

        String withoutUploadId = lost.substring(0, lost.lastIndexOf('-'));
        cluster.eventually(
                () -> assertTrue(topic.objects(".log").stream().anyMatch(key -> key.startsWith(withoutUploadId))));
        topic.alter(NOTHING_LOCAL);
        topic.awaitLocalStart(3);
        topic.awaitRecords(0, 4);
        cluster.advance(Duration.ofMinutes(5));
        cluster.eventually(() -> assertEquals(6, topic.objects("").size()));
        assertFalse(topic.objects(".log").contains(lost));
    }

    @Test
    void aLostOnlyCopyStaysInHealthAndMakesBackupsPartial() {
        start(3, NOTHING_LOCAL);
        topic.awaitLocalStart(3);
        Backup first = backups.backUp();
        String key = topic.objects(".log").get(1);
        byte[] intact = store.get(key);
        store.corrupt(key, 1_000);
        assertEquals(1, backups.verify(2, first).getProblemsCount());
        cluster.kill(cluster.via(1).health().getControllerId());

        backups.awaitHealth(
                "OBJECT_CORRUPT",
                "partition 0 has lost the offsets 1 to 1, and so have the backups " + first.getBackupId());
        assertEquals(
                List.of("events 1-2"),
                BackupCalls.ranges(backups.describe(first).getLostList()));
        BackupJob second = backups.awaitEnd(backups.create(""));
        assertEquals(BackupJobState.BACKUP_JOB_STATE_PARTIAL, second.getState());
        assertEquals(List.of("events 1-2"), BackupCalls.ranges(second.getLostList()));
        assertEquals(List.of(BackupCondition.BACKUP_CONDITION_CORRUPT), conditions());

        store.put(key, intact);
        backups.awaitHealth("OBJECT_CORRUPT", "");
        cluster.eventually(() -> assertEquals(List.of(BackupCondition.BACKUP_CONDITION_INTACT), conditions()));
    }

    @Test
    void corruptionBeyondTheListIsNotForgotten() {
        cluster = new ScriptedCluster(1, 1).withObjectStore().startAll();
        store = cluster.store();
        backups = new BackupCalls(cluster);
        cluster.via(1).createTopic("wide", 70, 1);
        IntStream.range(0, 70).forEach(partition -> cluster.via(1).produce("wide", partition, "x"));
        backups.backUp();
        TextCalls.of(cluster).call(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'wide'");
        Map<String, byte[]> chunks = store.keys("").stream()
                .filter(key -> key.endsWith(".entries"))
                .collect(Collectors.toMap(key -> key, store::get));
        chunks.keySet().forEach(key -> store.corrupt(key, 0));
        backups.scrub();

        cluster.broker(1)
                .image()
                .backups()
                .scrub()
                .getFindingsList()
                .forEach(listed -> store.put(listed.getKey(), chunks.get(listed.getKey())));
        cluster.eventually(() -> {
            assertEquals(List.of(BackupCondition.BACKUP_CONDITION_CORRUPT), conditions());
            assertEquals(6, cluster.broker(1).image().backups().scrub().getFindingsCount());
        });
        chunks.forEach(store::put);
        backups.awaitHealth("BACKUP_CORRUPT", "");
    }

    @Test
    void healthJoinsAdjacentLostOffsets() {
        loseWideTopic(/* partitions= */ 1, /* segments= */ 4);

        backups.awaitHealth("OBJECT_CORRUPT", "has lost the offsets 0 to 3:");
    }

    @Test
    void healthNamesMoreLostSegmentsThanItsListHoldsIfTheyAreAdjacent() {
        loseWideTopic(/* partitions= */ 22, /* segments= */ 3);

        backups.awaitHealth("OBJECT_CORRUPT", "--partition 9 --before 3`");
        assertFalse(backups.health("OBJECT_CORRUPT").contains("more tiered records"));
    }

    @Test
    void corruptionBeyondTheListDoesNotKeepTheScrubBusy() {
        loseWideTopic(/* partitions= */ 66, /* segments= */ 1);
        backups.awaitHealth("OBJECT_CORRUPT", "more tiered records");

        long version = cluster.broker(1).image().version();
        for (int round = 0; round < 20; round++) {
            List.of(8, 9)
                    .forEach(partition -> assertTrue(
                            cluster.via(1).fetch("wide", partition, 0).hasError()));
            cluster.advance(Duration.ofMillis(500));
        }

        long commits = cluster.broker(1).image().version() - version;
        assertTrue(commits <= 10, commits + " commits");
    }

    private void loseWideTopic(int partitions, int segments) {
        cluster = new ScriptedCluster(1, 1).withObjectStore().startAll();
        store = cluster.store();
        backups = new BackupCalls(cluster);
        cluster.via(1)
                .createTopic(
                        "wide",
                        partitions,
                        1,
                        Map.of("remote.storage.enable", "true", "segment.ms", "1", "local.retention.bytes", "0"));
        for (int offset = 1; offset <= segments; offset++) {
            IntStream.range(0, partitions).forEach(partition -> cluster.via(1).produce("wide", partition, "x"));
            List<String> files = List.of("%020d.log".formatted(offset));
            IntStream.range(0, partitions)
                    .forEach(partition -> cluster.eventually(
                            () -> assertEquals(files, cluster.broker(1).segments("wide-" + partition))));
        }
        store.keys("").stream().filter(key -> key.contains("/topics/")).forEach(store::lose);
    }

    @Test
    void theScheduleKeepsTheLastRestorableBackup() {
        start(1, NOTHING_LOCAL);
        TextCalls.of(cluster).setOption("BROKER", "", "backup.keep", "1");
        TextCalls.of(cluster).setOption("BROKER", "", "backup.interval.ms", "3600000");
        cluster.await("a backup is taken", () -> backups.status().hasLatest());
        Backup first = backups.status().getLatest();
        topic.fillTo(6);
        topic.awaitLocalStart(5);
        // Nothing reads it before the next backup shares it.
        store.corrupt(topic.objects(".log").getLast(), 1_000);

        TextCalls.of(cluster).setOption("BROKER", "", "backup.interval.ms", "3000");
        cluster.await("four more are taken", () -> backups.status().getJobsCount() > 5);
        assertEquals(first, backups.list().getBackupsList().getLast());
        assertTrue(backups.list().getBackupsCount() <= 3);

        topic.deleteBefore(5);
        cluster.await(
                "an intact backup replaces it",
                () -> !backups.list().getBackupsList().contains(first));
    }

    @Test
    void healthFollowsTheReadsThatFail() {
        start(1, NOTHING_LOCAL);
        topic.awaitLocalStart(3);
        store.fail((operation, key) -> operation.equals("get") && key.endsWith(".log"));
        cluster.eventually(() -> assertTrue(cluster.via(1).fetch("events", 0, 0).hasError()));

        backups.awaitHealth("OBJECT_STORE_UNAVAILABLE", "offset 0 of \"events\"");
        cluster.advance(Duration.ofMinutes(1));
        assertFalse(cluster.via(1).health().getHealthy());
        store.heal();
        cluster.awaitHealthy();
    }

    @Test
    void vanishedManifestsCostNoData() {
        start(1, Map.of());
        Backup backup = backups.backUp();
        List<String> data = store.keys(new ObjectKeys(backup.getClusterId()).backupData());
        store.keys("backup").forEach(store::lose);
        store.fail((operation, key) -> operation.equals("put") && key.endsWith(".manifest"));
        cluster.kill(1);
        cluster.start(1);

        backups.awaitHealth("SCRUB_FAILED", backup.getBackupId());
        assertEquals(data, store.keys(new ObjectKeys(backup.getClusterId()).backupData()));
        store.heal();
        cluster.eventually(() -> assertEquals(
                2,
                store.keys("backup").stream()
                        .filter(key -> key.endsWith(".manifest"))
                        .count()));
    }

    @Test
    void untieringRemovesTheObjectsAndABackupKeepsTheLocalRecords() {
        start(3, Map.of());
        topic.alter(Map.of("remote.storage.enable", "false", "remote.log.delete.on.disable", "true"));
        Backup backup = backups.backUp();

        cluster.advance(Duration.ofMinutes(5));
        cluster.eventually(() -> assertEquals(List.of(), topic.objects(".log")));
        backups.complete(backups.restore(backup, "topic: 'events' new_name: 'copy'"));
        cluster.advance(Duration.ofSeconds(20));
        new TieredTopic(cluster, "copy").awaitRecords(0, 4);
    }

    private List<BackupCondition> conditions() {
        return backups.list().getBackupsList().stream()
                .map(Backup::getCondition)
                .distinct()
                .toList();
    }
}
