package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.GetClusterResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Buckets with versions, locks, policies that deny deletions, and listings that omit objects. */
class ProtectedBucketTest {
    private static final String NOT_DELETED = "OBJECTS_NOT_DELETED";
    private static final String UNPROTECTED = "BACKUP_UNPROTECTED";

    private final ScriptedCluster cluster = new ScriptedCluster(1, 1)
            .option("object.store.gc.interval.ms", "2000")
            .withObjectStore()
            .startAll();
    private final ScriptedStore store = cluster.store();
    private final BackupCalls backups = new BackupCalls(cluster);
    private final TieredTopic topic = new TieredTopic(cluster, "events").create(Map.of("local.retention.bytes", "0"));

    @BeforeEach
    void tierRecords() {
        topic.fillTo(3);
        topic.awaitLocalStart(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {".*", "backups/.*\\.manifest"})
    void aRejectedDeletionChangesNothing(String rejectedKeys) {
        Backup backup = backups.backUp();
        List<String> keys = store.keys("");
        store.reject((operation, key) -> operation.equals("delete") && key.matches(rejectedKeys));

        assertEquals("OBJECT_STORE_NOT_CONFIGURED", failureOf(() -> backups.delete(backup.getBackupId())));

        assertEquals(List.of(backup), backups.list().getBackupsList());
        assertTrue(backups.health(NOT_DELETED).contains("rejects deletions"));
        cluster.advance(Duration.ofSeconds(10));
        assertTrue(store.keys("").containsAll(keys));
        restore(backup, "again");

        store.reject((_, _) -> false);
        backups.awaitHealth(NOT_DELETED, "");
    }

    @Test
    void withoutTheRightToDeleteHealthOnlyWarns() {
        store.reject((operation, _) -> operation.equals("delete"));
        schedule();
        topic.deleteBefore(1);
        cluster.eventually(() -> assertTrue(backups.list().getBackupsCount() >= 3));
        backups.awaitHealth(NOT_DELETED, "denies access");

        int count = 0;
        for (int check = 0; check < 200; check++) {
            cluster.advance(Duration.ofMillis(170));
            GetClusterResponse health = cluster.via(1).health();
            assertEquals(List.of(), health.getProblemsList());
            assertEquals(
                    List.of(NOT_DELETED),
                    health.getWarningsList().stream()
                            .map(ClusterProblem::getKind)
                            .toList());
            assertTrue(backups.list().getBackupsCount() >= count);
            count = backups.list().getBackupsCount();
        }

        store.reject((_, _) -> false);
        cluster.eventually(() -> assertEquals(1, backups.list().getBackupsCount()));
        backups.awaitHealth(NOT_DELETED, "");
    }

    @Test
    void rejectedUploadsDoNotCountAsFailedReads() {
        store.reject((operation, _) -> operation.equals("put"));
        topic.fillTo(5);
        for (int check = 0; check < 100; check++) {
            cluster.advance(Duration.ofMillis(70));
            assertEquals(List.of(), cluster.via(1).health().getProblemsList());
        }
        backups.awaitHealth("UPLOAD_LAG", "denies access");
    }

    @Test
    void anExpiredBackupThatComesBackStaysAndCanBeRestored() {
        schedule();
        Backup expired = cluster.retry(() -> {
            assertTrue(backups.status().hasLatest());
            return backups.status().getLatest();
        });
        Map<String, byte[]> versions = contents();
        cluster.eventually(() -> assertEquals(
                List.of(),
                keysOf(expired).stream()
                        .filter(key -> key.endsWith(".contents"))
                        .toList()));

        versions.forEach(store::put);
        cluster.advance(Duration.ofSeconds(30));
        TextCalls.of(cluster).setOption("BROKER", "", "backup.interval.ms", "0");
        cluster.advance(Duration.ofSeconds(5));

        assertFalse(backups.describe(expired).getBackup().getScheduled());
        restore(expired, "again");
        backups.delete(expired.getBackupId());
        assertEquals("BACKUP_NOT_FOUND", failureOf(() -> backups.describe(expired)));
    }

    @Test
    void aShortListingIsReportedAndDeletesNothing() {
        Backup backup = backups.backUp();
        Map<String, byte[]> versions = contents();
        backups.delete(backup.getBackupId());
        cluster.eventually(() -> assertEquals(List.of(), keysOf(backup)));

        // Only the store knows this backup, and its listing ends before the manifests.
        store.omit(key -> key.startsWith("backup"));
        versions.forEach(store::put);

        backups.awaitHealth(NOT_DELETED, "omits");
        assertTrue(backups.list().getProblems(0).getProblem().contains("may be incomplete"));
        assertTrue(store.keys("").containsAll(versions.keySet()));
        restore(backup, "again");
    }

    @Test
    void aBackupExtendsTheLocksOfWhatItShares() {
        Instant now = lockFor(1, true, backups.backUp());
        Backup first = backups.backUp();
        assertProtected(first, now, 1);

        lockFor(30, true, first);
        backups.awaitHealth(UNPROTECTED, "default retention is 30 days");
        Backup second = backups.backUp();

        assertProtected(second, now, 30);
        assertEquals("", backups.health(UNPROTECTED));
    }

    @Test
    void aBackupUploadsAgainWhatIsLockedInTheWeakerMode() {
        Instant now = lockFor(30, false, backups.backUp());
        lockFor(30, true, backups.backUp());

        assertProtected(backups.backUp(), now, 30);
    }

    @Test
    void aBackupLocksTheIndexOfALostSegment() {
        Backup first = backups.backUp();
        String segment = topic.objects(".log").getFirst();
        store.lose(segment);
        backups.scrub();
        backups.awaitHealth("OBJECT_CORRUPT", "has lost the offsets");

        lockFor(30, true, first);
        backups.awaitEnd(backups.create(""));

        List<String> siblings = store.keys(segment.substring(0, segment.lastIndexOf('.')));
        assertFalse(siblings.isEmpty());
        siblings.forEach(key -> assertTrue(store.lock(key).isPresent(), key));
    }

    @Test
    void healthWarnsOfLocksThatCannotBeExtendedOrRead() {
        lockFor(30, true, backups.backUp());
        store.reject((operation, _) -> operation.equals("extend"));
        BackupJob job = backups.complete(backups.create(""));
        assertTrue(job.getWarnings(0).contains("may not protect"), job::toString);
        backups.awaitHealth(UNPROTECTED, "s3:PutObjectRetention");
        assertEquals(
                0,
                backups.describe(backups.status().getLatest()).getProtection().getUntilMs());

        store.reject((operation, _) -> operation.equals("lock"));
        assertTrue(backups.describe(backups.backUp()).getProtection().getUnknown());
        backups.awaitHealth(UNPROTECTED, "s3:GetObjectRetention");

        store.reject((_, _) -> false);
        backups.backUp();
        assertEquals("", backups.health(UNPROTECTED));
    }

    @Test
    void anIdleClusterAddsNoVersions() {
        lockFor(30, true, backups.backUp());
        backups.delete(backups.backUp().getBackupId());
        cluster.advance(Duration.ofSeconds(40));
        long writes = store.writes();

        cluster.advance(Duration.ofMinutes(3));

        assertEquals(writes, store.writes());
    }

    /** Returns the time of the store's clock, which is that of the first backup that is passed here. */
    private Instant lockFor(int days, boolean isCompliance, Backup backup) {
        Instant now = Instant.ofEpochMilli(backup.getCutTimeMs());
        store.setDefaultRetention(now, Duration.ofDays(days), isCompliance);
        return now;
    }

    private void assertProtected(Backup backup, Instant now, int days) {
        Instant until = now.plus(Duration.ofDays(days));
        assertEquals(
                until.toEpochMilli(), backups.describe(backup).getProtection().getUntilMs());
        List<String> needed = new ArrayList<>();
        assertDoesNotThrow(() -> StoredObjects.walk(
                store.objects(),
                StoredObjects.readManifest(
                        store.objects(), new ObjectKeys(backup.getClusterId()).manifest(backup.getBackupId())),
                object -> StoredObjects.copies(object).forEach(copy -> needed.add(copy.getKey()))));
        assertTrue(needed.containsAll(topic.objects(".log")));
        for (String key : needed) {
            ObjectStore.Lock lock = store.lock(key).orElseThrow();
            assertTrue(lock.isCompliance() && !lock.until().isBefore(until), key + " has " + lock);
        }
    }

    private void schedule() {
        TextCalls.of(cluster).setOption("BROKER", "", "backup.keep", "1");
        TextCalls.of(cluster).setOption("BROKER", "", "backup.interval.ms", "5000");
    }

    private void restore(Backup backup, String name) {
        backups.complete(backups.restore(backup, "topic: 'events' new_name: '" + name + "'"));
        new TieredTopic(cluster, name).awaitRecords(0, 3);
    }

    private List<String> keysOf(Backup backup) {
        return store.keys("").stream()
                .filter(key -> key.contains(backup.getBackupId()))
                .toList();
    }

    private Map<String, byte[]> contents() {
        return store.keys("").stream()
                .filter(key -> !key.contains("/markers/"))
                .collect(Collectors.toMap(key -> key, store::get));
    }
}
