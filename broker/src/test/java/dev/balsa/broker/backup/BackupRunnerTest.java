package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.raft.ReplicaId;
import dev.balsa.testing.MemoryObjectStore.Operation;
import dev.balsa.testing.MemoryObjectStore.Outcome;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupRunnerTest {
    private static final String TRANSACTIONS = TransactionCoordinators.TOPIC;

    private final ScriptedBackupCluster cluster;
    private final String backupId;

    BackupRunnerTest() throws Exception {
        cluster = new ScriptedBackupCluster();
        cluster.createTopics("orders", GroupTopic.NAME);
        backupId = cluster.startBackup();
    }

    @Test
    void capturesOffsetsThenMetadataThenPartitionsWithinTheHold() {
        cluster.createTopics(TRANSACTIONS);
        once("CAPTURE " + GroupTopic.NAME, () -> cluster.createTopics("new"), false);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertEquals(
                List.of(
                        "CAPTURE " + TRANSACTIONS,
                        "CAPTURE " + GroupTopic.NAME,
                        "CAPTURE orders",
                        "CAPTURE new",
                        "RELEASE " + TRANSACTIONS,
                        "DISCARD"),
                cluster.steps.stream()
                        .filter(step -> !step.matches("(CHECK|UPLOAD).*"))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"RELEASE " + TRANSACTIONS, "UPLOAD orders"})
    void cutsAgainAfterABrokenHoldOrALostCapture(String step) {
        cluster.createTopics(TRANSACTIONS);
        once(step, () -> {}, true);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertEquals(2, count("CAPTURE orders"));
        assertEquals(2, count("DISCARD"));
    }

    @Test
    void capturesQueuesBeforeAnyRecords() {
        cluster.createTopics("jobs");
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertEquals(
                List.of("CAPTURE " + GroupTopic.NAME, "CAPTURE_QUEUES jobs", "CAPTURE orders", "CAPTURE jobs"),
                cluster.steps.stream()
                        .filter(step -> step.startsWith("CAPTURE"))
                        .toList());
    }

    @Test
    void cutsAgainIfTheFirstTransactionBeginsDuringTheCut() {
        once("CAPTURE orders", () -> cluster.createTopics(TRANSACTIONS), false);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertEquals(1, count("RELEASE " + TRANSACTIONS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"CHECK orders", "CAPTURE orders", "UPLOAD orders"})
    void aRecreatedTopicIsNotLeftOut(String step) {
        once(step, () -> cluster.recreateTopic("orders"), false);

        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 2);
        assertEquals(1, cluster.image.backups().latestBackup().orElseThrow().getTopicCount());
        assertEquals(List.of(), cluster.newestJob().getWarningsList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CAPTURE scratch", "UPLOAD scratch"})
    void topicsThatAreDeletedDuringEveryCutAreLeftOutWithAWarning(String awaited) {
        cluster.createTopics("scratch");
        cluster.rejects = step -> {
            if (step.equals(awaited) || step.equals("CHECK scratch")) {
                cluster.recreateTopic("scratch");
            }
            return false;
        };

        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 10);
        assertEquals(1, cluster.image.backups().latestBackup().orElseThrow().getTopicCount());
        assertTrue(cluster.newestJob().getWarnings(0).contains("scratch"));
    }

    @Test
    void laterCutsWaitLongerForElections() {
        cluster.rejects = step ->
                step.equals("CAPTURE orders") && cluster.steps.size() - cluster.steps.lastIndexOf("CHECK orders") < 20;

        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 10);
    }

    @Test
    void aLostCaptureDoesNotInterruptTheOtherUploads() {
        for (int i = 0; i < 300; i++) {
            cluster.createTopics("topic-" + i);
        }
        once("UPLOAD orders", () -> {}, true);

        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertTrue(cluster.steps.indexOf("UPLOAD topic-299") < cluster.steps.indexOf("DISCARD"));
    }

    @Test
    void anUnavailablePartitionNeverDelaysCommitsAndFailsTheJobByName() {
        cluster.createTopics(TRANSACTIONS);
        cluster.rejects = step -> step.endsWith("orders");
        assertEnds(BackupJobState.BACKUP_JOB_STATE_FAILED, 310);
        assertTrue(cluster.newestJob().getError().contains("orders"));
        assertEquals(0, count("CAPTURE " + TRANSACTIONS));
    }

    @Test
    void aSuccessorPublishesTheCommittedManifest() {
        failManifest(Outcome.FAIL);
        cluster.term++;
        cluster.store.setDown(false);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
        assertEquals(1, count("CAPTURE orders"));
    }

    @Test
    void aRunnerThatIsCancelledAtTheLastMomentLeavesTheNextJobAlone() {
        cluster.store.setFaults(call -> {
            if (call.operation() == Operation.PUT && call.key().endsWith(".contents")) {
                cluster.apply(MetadataRecords.backupsChanged(BackupChanges.cancel(cluster.image.backups(), backupId)));
                cluster.store.setDown(false);
                assertDoesNotThrow(cluster::startBackup);
            }
            return Outcome.SUCCEED;
        });
        assertEnds(BackupJobState.BACKUP_JOB_STATE_COMPLETE, 1);
    }

    @Test
    void aLateManifestOfAFailedBackupIsHidden() {
        failManifest(Outcome.LATE_EFFECT);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_FAILED, 310);
        cluster.store.applyLateEffects();
        var listing = new BackupCatalog(cluster.broker).listAll();
        cluster.runSeconds(610);
        assertEquals(List.of(), listing.resultNow().getBackupsList());
        assertEquals(List.of(), cluster.image.backups().backups());
    }

    @Test
    void aForcedRecoveryEndsTheJob() {
        failManifest(Outcome.FAIL);
        cluster.apply(MetadataRecords.directoriesFenced(List.of(new ReplicaId(2, new UUID(0, 0)))));
        cluster.store.setDown(false);
        assertEnds(BackupJobState.BACKUP_JOB_STATE_FAILED, 3);
    }

    private void failManifest(Outcome outcome) {
        cluster.store.setFaults(call ->
                call.operation() == Operation.PUT && call.key().endsWith(".manifest") ? outcome : Outcome.SUCCEED);
        cluster.runSeconds(1);
        assertTrue(cluster.newestJob().getError().contains(".manifest"));
    }

    private void once(String awaited, Runnable action, boolean rejects) {
        cluster.rejects = step -> {
            boolean isFirst = step.equals(awaited) && count(step) == 1;
            if (isFirst) {
                action.run();
            }
            return isFirst && rejects;
        };
    }

    private int count(String step) {
        return Collections.frequency(cluster.steps, step);
    }

    private void assertEnds(BackupJobState state, int seconds) {
        cluster.runSeconds(seconds);
        BackupJob job = cluster.newestJob();
        assertEquals(state, job.getState(), job.toString());
        assertEquals(
                state == BackupJobState.BACKUP_JOB_STATE_COMPLETE
                        ? Set.of(cluster.keys().manifest(job.getBackupId()))
                        : Set.of(),
                cluster.store.contents(ObjectKeys.MANIFESTS).keySet());
    }
}
