package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.VerifyBackupResponse;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Taking, verifying and deleting backups while controllers and the object store fail. */
class BackupClusterTest {
    private static final int PARTITIONS = 3;

    private ScriptedCluster cluster;
    private ScriptedStore store;
    private BackupCalls backups;

    @Test
    void continuesAfterTheControllerIsKilled() {
        startCluster(3);
        cluster.via(1).commit("readers", "orders", 0, 1);
        TextCalls.of(cluster)
                .call(TransactionServiceGrpc.getFindTransactionCoordinatorMethod(), "transactional_id: 'writer'");
        BackupJob job = startStuckBackup();

        cluster.kill(controller());
        store.heal();

        Backup backup = backups.finish(job);
        assertEquals(PARTITIONS, backup.getPartitionCount());
        VerifyBackupResponse verification = verify(backup);
        assertEquals(List.of(), verification.getProblemsList());
        assertEquals(backup.getSizeBytes(), verification.getCheckedBytes());
    }

    @Test
    void sharesCancelsDeletesAndSchedulesBackups() {
        startCluster(1);
        Backup first = backups.backUp();
        Backup second = backups.backUp();
        assertTrue(second.getUploadedBytes() < first.getUploadedBytes() / 10, second.toString());
        assertEquals(List.of(second, first), backups.list().getBackupsList());

        BackupJob stuck = startStuckBackup();
        assertEquals(
                Set.of("BACKUP_IN_PROGRESS"),
                TextCalls.of(cluster).errors(BackupServiceGrpc.getCreateBackupMethod(), "request_id: 'other'"));
        assertEquals("BACKUP_IN_PROGRESS", failureOf(() -> backups.delete(second.getBackupId())));
        var repeated =
                CreateBackupRequest.newBuilder().setRequestId(stuck.getJobId()).build();
        assertEquals(
                stuck.getBackupId(),
                BackupServiceGrpc.newBlockingStub(cluster.via(1).channel())
                        .createBackup(repeated)
                        .getJob()
                        .getBackupId());
        store.failAll();
        backups.delete(stuck.getBackupId());
        assertEquals(
                BackupJobState.BACKUP_JOB_STATE_FAILED, backups.current(stuck).getState());
        store.heal();

        backups.delete(second.getBackupId());
        assertEquals(first, backups.status().getLatest());
        assertEquals("BACKUP_NOT_FOUND", failureOf(() -> verify(second)));
        assertEquals("INVALID_REQUEST", failureOf(() -> backups.delete("../" + first.getBackupId())));
        store.put(new ObjectKeys("other").manifest("foreign"), new byte[9]);
        assertEquals("INVALID_REQUEST", failureOf(() -> backups.delete("foreign")));
        assertEquals(1, backups.list().getProblemsList().size());

        cluster.kill(1);
        cluster.start(1);
        assertEquals(3, backups.status().getJobsList().size());
        TextCalls.of(cluster).setOption("BROKER", "", "backup.interval.ms", "3600000");
        cluster.await(
                "a scheduled backup is taken",
                () -> backups.list().getBackups(0).getScheduled());
    }

    @Test
    void outlastsADeletedTopicAndAFullBackupEndsInheritedCorruption() {
        startCluster(1);
        cluster.via(1).createTopic("scratch", 1, 1);
        cluster.via(1).produce("scratch", 0, "x");
        BackupJob job = startStuckBackup();
        TextCalls.of(cluster).send(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'scratch'");
        cluster.await("the replica is deleted", () -> !cluster.broker(1).hasFile("topics/scratch-0"));
        store.heal();
        assertEquals(0, problems(backups.finish(job)));

        corruptOneChunk();
        Backup inheriting = backups.backUp();
        assertEquals(0, problems(backups.finish(backups.create("full: true"))));
        assertEquals(1, problems(inheriting));
        cluster.await("the warning ends", () -> !warnsOfCorruption());
        assertEquals(0, problems(backups.backUp()));
    }

    @Test
    void warnsOfVerifiedCorruptionUntilTheNextBackupReplacesIt() {
        startCluster(3);
        Backup first = backups.backUp();
        corruptOneChunk();

        int follower = controller() % 3 + 1;
        assertEquals(1, backups.verify(follower, first).getProblemsCount());
        cluster.kill(controller());
        cluster.await("the new controller warns", this::warnsOfCorruption);

        assertEquals(0, problems(backups.backUp()));
        cluster.await("the warning ends", () -> !warnsOfCorruption());
        assertTrue(backups.backUp().getUploadedBytes() < first.getUploadedBytes() / 10);
    }

    @Test
    void corruptionOfAnOlderBackupDoesNotDisplaceThatOfTheNewest() {
        startCluster(1);
        cluster.via(1).createTopic("wide", 16, 1);
        Backup older = backups.backUp();
        store.keys(ObjectKeys.CLUSTERS).stream()
                .filter(key -> key.matches(".*/backup-data/.*/\\d+/[^/]+"))
                .forEach(store::lose);
        Backup newest = backups.finish(backups.create("full: true"));
        corruptOneChunk();

        assertEquals(1, problems(newest));
        assertEquals(16 + PARTITIONS, problems(older));
        cluster.await(
                "only one backup is remembered as corrupt",
                () -> cluster.broker(1).image().backups().damaged().size() <= 1);

        assertTrue(warnsOfCorruption());
    }

    @Test
    void remembersCorruptionWhileTheManifestIsUnreadable() {
        startCluster(1);
        Backup backup = backups.backUp();
        corruptOneChunk();
        assertEquals(1, problems(backup));

        store.keys(ObjectKeys.MANIFESTS).forEach(key -> store.corrupt(key, 0));
        // A change of the schedule makes the controller read the manifests.
        TextCalls.of(cluster).setOption("BROKER", "", "backup.keep", "99");
        cluster.await("no backup is readable", () -> !backups.status().hasLatest());
        assertTrue(warnsOfCorruption());

        assertEquals(0, problems(backups.backUp()));
        cluster.await("the warning ends", () -> !warnsOfCorruption());
    }

    private boolean warnsOfCorruption() {
        return cluster.via(cluster.running().getFirst()).health().getWarningsList().stream()
                .anyMatch(warning -> warning.getMessage().contains("verification"));
    }

    private void corruptOneChunk() {
        store.keys(ObjectKeys.CLUSTERS).stream()
                .filter(key -> key.contains("/1/") && key.endsWith(".entries"))
                .forEach(key -> store.corrupt(key, 100));
    }

    private int controller() {
        return cluster.via(1).health().getControllerId();
    }

    private VerifyBackupResponse verify(Backup backup) {
        return backups.verify(cluster.running().getFirst(), backup);
    }

    private int problems(Backup backup) {
        return verify(backup).getProblemsCount();
    }

    private void startCluster(int size) {
        cluster = new ScriptedCluster(size, size).withObjectStore().startAll();
        store = cluster.store();
        backups = new BackupCalls(cluster);
        cluster.via(1).createTopic("orders", PARTITIONS, size);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            cluster.via(1).produce("orders", partition, "x".repeat(20_000));
        }
    }

    private BackupJob startStuckBackup() {
        store.fail((operation, key) -> operation.equals("put") && key.contains("backup-data"));
        return backups.await(backups.create(""), retrying -> retrying.getError().contains("store failed"));
    }
}
