package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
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
import java.io.IOException;
import java.nio.ByteBuffer;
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
    void backupOfAnotherFormatVersionIsRejectedAndLeftUnchanged() throws IOException {
        startCluster(1);
        Backup backup = backups.backUp();
        for (String key : store.keys("").stream()
                .filter(name -> name.endsWith(".manifest"))
                .toList()) {
            byte[] message = StoredObjects.readManifest(store.objects(), key).toBuilder()
                    .setFormatVersion(StoredObjects.MANIFEST_VERSION - 1)
                    .build()
                    .toByteArray();
            store.put(
                    key,
                    ByteBuffer.allocate(message.length + Integer.BYTES)
                            .put(message)
                            .putInt(StoredObjects.checksum(message))
                            .array());
        }
        cluster.kill(1);
        List<String> keys = store.keys("");
        var other = new BackupCalls(cluster.otherCluster(1).startAll());

        String problem = other.list().getProblems(0).getProblem();
        assertTrue(
                problem.contains("has format version " + (StoredObjects.MANIFEST_VERSION - 1))
                        && problem.contains("the version that wrote it"),
                problem);
        assertEquals("UNSUPPORTED_VERSION", failureOf(() -> other.restore(backup, "")));
        assertEquals("UNSUPPORTED_VERSION", failureOf(() -> other.describe(backup)));
        assertEquals("UNSUPPORTED_VERSION", failureOf(() -> other.verify(1, backup)));
        assertTrue(store.keys("").containsAll(keys));
    }

    @Test
    void outlastsADeletedTopic() {
        startCluster(1);
        cluster.via(1).createTopic("scratch", 1, 1);
        cluster.via(1).produce("scratch", 0, "x");
        BackupJob job = startStuckBackup();
        TextCalls.of(cluster).send(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'scratch'");
        cluster.await("the replica is deleted", () -> !cluster.broker(1).hasFile("topics/scratch-0"));
        store.heal();
        assertEquals(0, problems(backups.finish(job)));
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
