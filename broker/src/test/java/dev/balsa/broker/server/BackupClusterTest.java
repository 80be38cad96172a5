package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BackupDescription;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BackupVerification;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetTarget;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.VerifyBackupRequest;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.testing.MemoryObjectStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Backups of real brokers in this process. */
@Tag("full")
class BackupClusterTest extends RecoveryFixture {
    private static final int PARTITIONS = 3;

    private final MemoryObjectStore store = new MemoryObjectStore();

    @TempDir
    private Path directory;

    @Test
    void continuesAfterTheControllerIsKilled() throws Exception {
        startCluster(3);
        admin.groups().resetOffsets("readers", List.of("orders"), List.of(), new OffsetTarget.Latest(), false);
        TransactionServiceGrpc.newBlockingStub(brokers.channel(1))
                .findTransactionCoordinator(FindTransactionCoordinatorRequest.newBuilder()
                        .setTransactionalId("writer")
                        .build());
        BackupJob job = startStuckBackup();

        kill(controller());
        store.setDown(false);

        BackupDescription backup = finish(job);
        assertEquals(PARTITIONS, backup.partitionCount());
        BackupVerification verification = admin.backups().verify(backup.backupId(), _ -> {});
        assertEquals(List.of(), verification.problems());
        assertEquals(backup.sizeBytes(), verification.checkedBytes());
    }

    @Test
    void sharesCancelsDeletesAndSchedulesBackups() throws Exception {
        startCluster(1);
        BackupDescription first = finish(admin.backups().create());
        BackupDescription second = finish(admin.backups().create());
        assertTrue(second.uploadedBytes() < first.uploadedBytes() / 10, second.toString());
        assertEquals(List.of(second, first), admin.backups().list().backups());

        BackupJob stuck = startStuckBackup();
        assertRejected("BACKUP_IN_PROGRESS", admin.backups()::create);
        assertRejected("BACKUP_IN_PROGRESS", () -> admin.backups().delete(second.backupId()));
        var repeated =
                CreateBackupRequest.newBuilder().setRequestId(stuck.jobId()).build();
        assertEquals(
                stuck.backupId(),
                BackupServiceGrpc.newBlockingStub(brokers.channel(1))
                        .createBackup(repeated)
                        .getJob()
                        .getBackupId());
        store.setDown(true);
        admin.backups().delete(stuck.backupId());
        assertEquals(BackupJob.State.FAILED, current(stuck).state());
        store.setDown(false);

        admin.backups().delete(second.backupId());
        assertEquals(first, admin.backups().status().latest());
        assertRejected("BACKUP_NOT_FOUND", () -> admin.backups().verify(second.backupId(), _ -> {}));
        assertRejected("INVALID_REQUEST", () -> admin.backups().delete("../" + first.backupId()));
        store.put(new ObjectKeys("other").manifest("foreign"), new byte[9]);
        assertRejected("INVALID_REQUEST", () -> admin.backups().delete("foreign"));
        assertEquals(1, admin.backups().list().problems().size());

        brokers.stop(1);
        start(1);
        assertEquals(3, admin.backups().status().jobs().size());
        admin.configs().alter(ConfigAdmin.Scope.BROKER, "", Map.of("backup.interval.ms", "3600000"), List.of());
        await().until(() -> admin.backups().list().backups().getFirst().scheduled());
    }

    @Test
    void outlastsADeletedTopicAndAFullBackupEndsInheritedDamage() throws Exception {
        startCluster(1);
        admin.createTopic(new NewTopic("scratch", 1, 1));
        BrokerCalls.produceWithRetry(brokers, 1, "scratch", 0, "x");
        BackupJob job = startStuckBackup();
        admin.deleteTopic("scratch");
        await().until(() -> brokers.broker(1).replicas().all().size() == PARTITIONS);
        store.setDown(false);
        assertEquals(0, problems(finish(job)));

        corruptOneChunk();
        BackupDescription inheriting = finish(admin.backups().create());
        assertEquals(0, problems(finish(admin.backups().createFull())));
        assertEquals(1, problems(inheriting));
        await().until(() -> !warnsOfDamage());
        assertEquals(0, problems(finish(admin.backups().create())));
    }

    @Test
    void warnsOfVerifiedDamageUntilTheNextBackupReplacesIt() throws Exception {
        startCluster(3);
        BackupDescription first = finish(admin.backups().create());
        corruptOneChunk();

        int follower = controller() % 3 + 1;
        var request = VerifyBackupRequest.newBuilder().setBackupId(first.backupId());
        do {
            request.setPageToken(BackupServiceGrpc.newBlockingStub(brokers.channel(follower))
                    .verifyBackup(request.build())
                    .getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        kill(controller());
        await().until(this::warnsOfDamage);

        assertEquals(0, problems(finish(admin.backups().create())));
        await().until(() -> !warnsOfDamage());
        assertTrue(finish(admin.backups().create()).uploadedBytes() < first.uploadedBytes() / 10);
    }

    @Test
    void damageToAnOlderBackupDoesNotDisplaceThatOfTheNewest() throws Exception {
        startCluster(1);
        admin.createTopic(new NewTopic("wide", 16, 1));
        BackupDescription older = finish(admin.backups().create());
        store.contents(ObjectKeys.CLUSTERS).keySet().stream()
                .filter(key -> key.matches(".*/backup-data/.*/\\d+/[^/]+"))
                .forEach(store::lose);
        BackupDescription newest = finish(admin.backups().createFull());
        corruptOneChunk();

        assertEquals(1, problems(newest));
        assertEquals(16 + PARTITIONS, problems(older));
        await().until(() -> brokers.broker(1).image().backups().damaged().size() <= 1);

        assertTrue(warnsOfDamage());
    }

    @Test
    void remembersDamageWhileTheManifestIsUnreadable() throws Exception {
        startCluster(1);
        BackupDescription backup = finish(admin.backups().create());
        corruptOneChunk();
        assertEquals(1, problems(backup));

        store.contents(ObjectKeys.MANIFESTS).keySet().forEach(key -> store.corrupt(key, 0));
        // A change of the schedule makes the controller read the manifests.
        admin.configs().alter(ConfigAdmin.Scope.BROKER, "", Map.of("backup.keep", "99"), List.of());
        await().until(() -> admin.backups().status().latest() == null);
        assertTrue(warnsOfDamage());

        assertEquals(0, problems(finish(admin.backups().create())));
        await().until(() -> !warnsOfDamage());
    }

    private boolean warnsOfDamage() {
        return admin.describeCluster().warnings().stream()
                .anyMatch(warning -> warning.message().contains("verification"));
    }

    private void corruptOneChunk() {
        store.contents(ObjectKeys.CLUSTERS).keySet().stream()
                .filter(key -> key.contains("/1/") && key.endsWith(".entries"))
                .forEach(key -> store.corrupt(key, 100));
    }

    private int controller() {
        return Objects.requireNonNull(brokers.broker(1).leaderships().leadership(RaftGroupId.METADATA))
                .brokerId();
    }

    private int problems(BackupDescription backup) {
        return admin.backups().verify(backup.backupId(), _ -> {}).problems().size();
    }

    private void startCluster(int size) throws Exception {
        int[] ids = IntStream.rangeClosed(1, size).toArray();
        connect(new LocalBrokers(directory, size, size).objectStore(store), ids);
        start(ids);
        BrokerCalls.awaitReady(brokers);
        admin.createTopic(new NewTopic("orders", PARTITIONS, size));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            BrokerCalls.produceWithRetry(brokers, 1, "orders", partition, "x".repeat(20_000));
        }
    }

    private BackupJob startStuckBackup() {
        store.setFaults(call -> call.operation() == MemoryObjectStore.Operation.PUT
                        && call.key().contains("backup-data")
                ? MemoryObjectStore.Outcome.FAIL
                : MemoryObjectStore.Outcome.SUCCEED);
        BackupJob job = admin.backups().create();
        await().until(() -> current(job), retrying -> retrying.error().contains("failed to PUT"));
        return job;
    }

    private BackupDescription finish(BackupJob job) {
        await().until(() -> current(job), ended -> ended.state() == BackupJob.State.COMPLETE);
        return Objects.requireNonNull(admin.backups().status().latest());
    }

    private BackupJob current(BackupJob job) {
        return admin.backups().status().job(job.jobId()).orElseThrow();
    }

    private static void assertRejected(String reason, Executable call) {
        assertEquals(reason, assertThrows(BalsaException.class, call).reason());
    }
}
