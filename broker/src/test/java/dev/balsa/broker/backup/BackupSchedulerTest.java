package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.metadata.BackupState;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.v1.Backup;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BackupSchedulerTest {
    private static final long YEAR_MS = TimeUnit.DAYS.toMillis(365);

    private final ScriptedBackupCluster cluster;

    BackupSchedulerTest() throws Exception {
        cluster = new ScriptedBackupCluster();
        cluster.apply(MetadataRecords.configsChanged(
                ConfigScope.CLUSTER, new TreeMap<>(Map.of("backup.interval.ms", "10000", "backup.keep", "2"))));
    }

    @Test
    void takesNoBackupOfAnEmptyCluster() {
        cluster.createTopics(GroupTopic.NAME);
        cluster.runSeconds(30);
        assertEquals(BackupState.INITIAL, cluster.image.backups());
    }

    @Test
    void keepsManualBackupsAndTheNewestScheduledOnesWhenTheClockGoesBack() throws Exception {
        cluster.createTopics("orders");
        String manual = cluster.keys().manifest(cluster.startBackup());
        cluster.runSeconds(15);
        cluster.clockOffsetMs -= YEAR_MS;
        cluster.runSeconds(25);

        assertEquals(5, cluster.image.backups().jobs().size());
        assertEquals(Set.of(manual, manifestOfJob(0), manifestOfJob(1)), manifests());
    }

    @Test
    void failedBackupsReplaceNothingAndABackupOutlastsItsManifest() {
        cluster.createTopics("orders");
        cluster.runSeconds(15);
        List<BackupManifest> taken = cluster.image.backups().backups();
        manifests().forEach(cluster.store::lose);
        cluster.rejects = _ -> true;
        cluster.runSeconds(1_000);

        assertEquals(2, taken.size());
        assertEquals(taken, cluster.image.backups().backups());
    }

    @Test
    void aTimeInDoubtStartsNothing() {
        var jumped = new ClusterTime(YEAR_MS, YEAR_MS, /* reachedMs= */ 2, YEAR_MS);
        assertFalse(BackupScheduler.isDue(
                BackupState.INITIAL.withScheduledAt(1), new BackupSchedule(1_000, 1, true), jumped));
    }

    @Test
    void oneControllersFileCannotLowerTheNumberToKeep() {
        List<BackupManifest> backups = Collections.nCopies(
                5,
                BackupManifest.newBuilder()
                        .setKeep(4)
                        .setBackup(Backup.newBuilder().setScheduled(true))
                        .build());
        assertEquals(
                1,
                new BackupSchedule(1, 2, /* isKeepCommitted= */ false)
                        .expired(backups)
                        .size());
        assertEquals(
                3,
                new BackupSchedule(1, 2, /* isKeepCommitted= */ true)
                        .expired(backups)
                        .size());
    }

    private String manifestOfJob(int age) {
        return cluster.keys()
                .manifest(cluster.image.backups().jobs().get(age).getJob().getBackupId());
    }

    private Set<String> manifests() {
        return cluster.store.contents(ObjectKeys.MANIFESTS).keySet();
    }
}
