package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionalProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores what survives of a lost cluster, from its store into a cluster with another one. */
class SalvageTest {
    private static final TopicPartition EVENTS = partition("events", 0);

    private final ScriptedCluster original =
            new ScriptedCluster(1, 1).withObjectStore().startAll();
    private final ScriptedStore store = original.store();
    private final BackupCalls ofOriginal = new BackupCalls(original);
    private final TieredTopic topic = new TieredTopic(original, "events").create(Map.of("local.retention.bytes", "0"));
    private ScriptedCluster cluster;
    private ScriptedStore own;
    private BackupCalls backups;

    private void loseTheCluster() {
        cluster = original.otherCluster(1);
        original.kill(1);
        own = store.empty();
        cluster.broker(1).useStore(own);
        backups = new BackupCalls(cluster.startAll());
    }

    private BackupJob restore(Backup backup, String fields) {
        return backups.awaitEnd(backups.restore(backup, "source_url: '" + store.url() + "' " + fields));
    }

    @Test
    void secondCopiesAndRebuiltIndexesGiveAnExactRestore() {
        topic.fillTo(4);
        topic.awaitLocalStart(3);
        original.via(1).commit("readers", "events", 0, 2);
        Backup backup = ofOriginal.backUp();
        loseTheCluster();
        store.keys("").stream()
                .filter(key -> key.matches("backups/.*|.*\\.(idx|contents|metadata|rows|partition)|.*/markers/.*"))
                .forEach(store::lose);

        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_COMPLETE, restore(backup, "").getState());
        assertEquals(List.of(0L, 1L, 2L, 3L), offsets("events", ""));
        assertEquals(2, cluster.via(1).committed("readers", "events", 0));
        assertEquals(
                3, own.keys("").stream().filter(key -> key.endsWith(".idx")).count());
    }

    @Test
    void aPartialRestoreSkipsExactlyTheLostRanges() {
        original.via(1).createTopic("plain", 1, 1);
        Backup backup = null;
        for (int round = 0; round < 3; round++) {
            original.via(1).produce("plain", 0, "a");
            original.via(1).produce("plain", 0, "b");
            topic.fillTo(2 * round + 1);
            topic.awaitLocalStart(2 * round);
            backup = ofOriginal.backUp();
        }
        List<String> chunks = new TieredTopic(original, "plain")
                .objects(".entries").stream()
                        .sorted(Comparator.comparing(key -> key.substring(key.lastIndexOf('/'))))
                        .toList();
        List<String> segments = topic.objects(".log");
        List<String> tails = topic.objects(".entries");
        loseTheCluster();
        store.corrupt(chunks.get(1), 0);
        store.rot(segments.get(1));
        store.lose(segments.get(2));
        tails.forEach(store::lose);
        List<String> lost = List.of("events 1-3", "events 4-5", "plain 2-4");

        BackupJob dryRun = restore(backup, "dry_run: true");
        assertEquals(BackupJobState.BACKUP_JOB_STATE_FAILED, dryRun.getState());
        assertEquals(lost, BackupCalls.ranges(dryRun.getLostList()));
        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_PARTIAL,
                restore(backup, "dry_run: true partial: true").getState());
        assertEquals(
                List.of(),
                own.keys("").stream().filter(key -> !key.contains("/markers/")).toList());

        BackupJob job = restore(backup, "partial: true");
        assertEquals(BackupJobState.BACKUP_JOB_STATE_PARTIAL, job.getState());
        assertEquals(lost, BackupCalls.ranges(job.getLostList()));
        cluster.via(1).produce("events", 0, "next");
        assertEquals(List.of(0L, 3L, 5L), offsets("events", ""));
        assertEquals(List.of(0L, 1L, 4L, 5L), offsets("plain", ""));
        cluster.eventually(() -> assertEquals(
                List.of(),
                own.keys("").stream()
                        .filter(key -> key.contains("/backup-data/"))
                        .toList()));

        // A log with gaps is like any other.
        Backup again = backups.backUp();
        backups.complete(backups.restore(again, "topic: 'plain' new_name: 'copy'"));
        assertEquals(List.of(0L, 1L, 4L, 5L), offsets("copy", ""));
        assertEquals(List.of(), backups.scrub().getCorruptionList());
        cluster.via(1).alterTopic("copy", "max.compaction.lag.ms", "1");
        cluster.via(1).alterTopic("copy", "cleanup.policy", "compact");
        cluster.eventually(() -> assertEquals(
                6, new TieredTopic(cluster, "copy").replica(1).recovery().compactedOffset()));
    }

    @Test
    void aPartitionWithoutItsDescriptionKeepsItsSegmentsAndItsEnd() {
        topic.fillTo(4);
        topic.awaitLocalStart(3);
        original.via(1).commit("readers", "events", 0, 2);
        Backup backup = ofOriginal.backUp();
        loseTheCluster();
        store.keys("").stream()
                .filter(key -> key.matches(".*\\.(partition|rows)(\\.copy)?"))
                .forEach(store::lose);

        assertEquals(
                List.of(" 0-0", "events 3-4"),
                BackupCalls.ranges(restore(backup, "partial: true").getLostList()));
        assertEquals(List.of(0L, 1L, 2L), offsets("events", ""));
        assertEquals(4, cluster.via(1).produce("events", 0, "next").getBaseOffset());
    }

    @Test
    void aRestoreContinuesPastTheBackupWithTheOutcomeOfEachTransaction() {
        var client = new TextTransactions(TextCalls.of(original));
        TransactionalProducer committed = client.init("committed", "a");
        client.produce(committed, "x", EVENTS);
        client.produce(client.init("aborted", "a"), "x", EVENTS);
        topic.fillTo(3);
        Backup backup = ofOriginal.backUp();
        client.commit(committed);
        client.init("aborted", "b");
        client.produce(client.init("open", "a"), "x", EVENTS);
        topic.fillTo(7);
        topic.awaitLocalStart(6);
        loseTheCluster();

        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_COMPLETE,
                restore(backup, "past_backup: true").getState());
        assertEquals(List.of(0L, 1L, 2L, 3L, 4L, 5L), offsets("events", ""));
        assertEquals(List.of(0L, 2L, 4L, 5L), offsets("events", "isolation_level: ISOLATION_LEVEL_READ_COMMITTED"));
        assertEquals(6, cluster.via(1).produce("events", 0, "next").getBaseOffset());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAPartialRestorePassesMissingSegmentsAfterTheBackup(boolean isPartial) {
        topic.fillTo(1);
        Backup backup = ofOriginal.backUp();
        topic.fillTo(5);
        topic.awaitLocalStart(4);
        List<String> segments = topic.objects(".log");
        loseTheCluster();
        segments.subList(0, 2).forEach(store::lose);

        BackupJob job = restore(backup, "past_backup: true partial: " + isPartial);
        assertEquals(isPartial ? List.of("events 1-2") : List.of(), BackupCalls.ranges(job.getLostList()));
        assertEquals(!isPartial, job.getWarningsList().toString().contains("stops before"));
        assertEquals(isPartial ? List.of(0L, 2L, 3L) : List.of(0L), offsets("events", ""));
    }

    @Test
    void aTransactionThatIsOpenInABackupWithoutChunksGetsItsOutcome() {
        var client = new TextTransactions(TextCalls.of(original));
        topic.alter(Map.of("segment.ms", "1"));
        TransactionalProducer producer = client.init("id", "a");
        client.produce(producer, "x", EVENTS);
        topic.awaitUploaded(1);
        Backup backup = ofOriginal.backUp();
        client.commit(producer);
        var _ = client.readCommitted(EVENTS);
        topic.fillTo(2);
        topic.awaitUploaded(2);
        loseTheCluster();

        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_COMPLETE,
                restore(backup, "past_backup: true").getState());
        assertEquals(List.of(0L, 1L), offsets("events", "isolation_level: ISOLATION_LEVEL_READ_COMMITTED"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aChunkStandsInForAnyLostSegmentPastTheBackup(int lost) {
        store.fail((operation, key) -> operation.equals("put") && key.endsWith(".log"));
        topic.fillTo(4);
        Backup backup = ofOriginal.backUp();
        store.heal();
        topic.fillTo(7);
        topic.awaitLocalStart(6);
        List<String> segments = topic.objects(".log");
        loseTheCluster();
        store.lose(segments.get(lost));

        BackupJob job = restore(backup, "past_backup: true");

        assertEquals(BackupJobState.BACKUP_JOB_STATE_COMPLETE, job.getState(), job::toString);
        assertEquals(List.of(0L, 1L, 2L, 3L, 4L, 5L), offsets("events", ""));
        new TieredTopic(cluster, "events").awaitRecords(0, 6);
        Backup again = backups.backUp();
        assertEquals(List.of(), backups.scrub().getCorruptionList());
        backups.complete(backups.restore(again, "topic: 'events' new_name: 'copy' past_backup: true"));
        new TieredTopic(cluster, "copy").awaitRecords(0, 6);
    }

    @Test
    void aTransactionWhoseMarkerIsInALostSegmentIsAborted() {
        var client = new TextTransactions(TextCalls.of(original));
        topic.fillTo(1);
        TransactionalProducer producer = client.init("id", "a");
        client.produce(producer, "aborted", EVENTS);
        Backup backup = ofOriginal.backUp();
        // The first segment ends with this marker, so the backup has all its records.
        producer = client.init("id", "b");
        var _ = client.readCommitted(EVENTS);
        topic.fillTo(3);
        client.produce(producer, "committed", EVENTS);
        client.commit(producer);
        topic.fillTo(5);
        topic.awaitLocalStart(4);
        String first = topic.objects(".log").getFirst();
        loseTheCluster();
        store.lose(first);

        BackupJob job = restore(backup, "past_backup: true");

        assertEquals(List.of(0L, 2L, 3L), offsets("events", "isolation_level: ISOLATION_LEVEL_READ_COMMITTED"));
        assertTrue(job.getWarningsList().toString().contains("may have had their markers"), job::toString);
    }

    @Test
    void aDryRunAndItsRestoreAgreeOnACorruptChunkThatCanBeRebuilt() {
        topic.fillTo(1);
        Backup backup = ofOriginal.backUp();
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        List<String> chunks = topic.objects(".entries");
        loseTheCluster();
        store.corrupt(chunks.getFirst(), 1_000);

        assertTrue(restore(backup, "dry_run: true").getError().contains("no record is lost"));
        assertEquals(BackupJobState.BACKUP_JOB_STATE_FAILED, restore(backup, "").getState());
        BackupJob job = restore(backup, "partial: true");

        assertEquals(BackupJobState.BACKUP_JOB_STATE_COMPLETE, job.getState(), job::toString);
        assertEquals(List.of(0L), offsets("events", ""));
    }

    @Test
    void aRestoreIsRejectedIfTheStoreHasNoRoomForItsSegments() {
        topic.fillTo(4);
        topic.awaitLocalStart(3);
        Backup backup = ofOriginal.backUp();
        String request = "topic: 'events' new_name: 'copy'";
        store.reportSpare(2 * TieredTopic.RECORD_BYTES);

        assertEquals("INVALID_REQUEST", failureOf(() -> ofOriginal.restore(backup, request)));

        store.reportSpare(4 * TieredTopic.RECORD_BYTES);
        ofOriginal.complete(ofOriginal.restore(backup, request));
    }

    @Test
    void aRestoreLeavesTheDiskToOtherTopics() {
        original.via(1).createTopic("big", 1, 1);
        new TieredTopic(original, "big").fillTo(4);
        Backup backup = ofOriginal.backUp();
        String request = "topic: 'big' new_name: 'copy'";
        store.fail((operation, key) -> operation.equals("get") && key.endsWith(".entries"));
        BackupJob job = ofOriginal.restore(backup, request);
        original.broker(1).disk().leaveFree(2 * TieredTopic.RECORD_BYTES);
        original.advance(Duration.ofSeconds(1));
        store.heal();

        assertTrue(ofOriginal.awaitEnd(job).getError().contains("too full"));
        assertNull(original.broker(1).image().topic("copy"));
        assertEquals("INVALID_REQUEST", failureOf(() -> ofOriginal.restore(backup, request)));
        original.via(1).produce("events", 0, "still written");
    }

    @Test
    void aDrillTakesNoScheduledBackupsAndItsManualOnesAreListedLast() {
        TextCalls.of(original).setOption("BROKER", "", "backup.interval.ms", "86400000");
        original.await("a backup is taken", () -> ofOriginal.status().hasLatest());
        Backup backup = ofOriginal.status().getLatest();
        var drill = new BackupCalls(original.otherCluster(1).startAll());
        drill.complete(drill.restore(backup, ""));

        drill.awaitHealth("BACKUP_OVERDUE", "--every 86400s");
        assertEquals(1, drill.list().getBackupsCount());
        Backup ofDrill = drill.backUp();
        assertEquals(backup, ofOriginal.list().getBackups(0));
        BackupJob job = ofOriginal.restore(ofDrill, "topic: 'events' new_name: 'copy'");
        assertTrue(job.getWarningsList().toString().contains("has backups of its own"), job::toString);
        TextCalls.of(drill.cluster()).setOption("BROKER", "", "backup.interval.ms", "0");
        drill.awaitHealth("BACKUP_OVERDUE", "");
    }

    @Test
    void optionsThatConflictOnlyWithADefaultAreRestored() {
        TextCalls.of(original).setOption("BROKER", "", "log.cleaner.max.compaction.lag.ms", "1000");
        original.via(1).createTopic("table", 1, 1, Map.of("min.compaction.lag.ms", "5000"));
        Backup backup = ofOriginal.backUp();
        loseTheCluster();

        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_COMPLETE,
                restore(backup, "topic: 'table'").getState());
        cluster.via(1).alterTopic("table", "retention.ms", "-1");
    }

    /** Reads a partition to its end, as a consumer does. */
    private List<Long> offsets(String name, String fields) {
        List<Long> offsets = new ArrayList<>();
        long endOffset = cluster.via(1).endOffset(name, 0);
        for (long offset = cluster.via(1).startOffset(name, 0); offset < endOffset; ) {
            long from = offset;
            var data = cluster.retry(() -> {
                var fetched = TextCalls.of(cluster)
                        .untilAccepted(
                                FetchServiceGrpc.getFetchMethod(),
                                fields + " partitions {target {topic: '%s'} offset: %d}".formatted(name, from))
                        .getPartitions(0)
                        .getData();
                assertTrue(fetched.getNextOffset() > from);
                return fetched;
            });
            data.getRecords().getRecordsList().forEach(record -> offsets.add(record.getOffset()));
            offset = data.getNextOffset();
        }
        return offsets;
    }
}
