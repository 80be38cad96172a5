package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Nodes that see different copies of the object store, and the safe way to move it. */
class StoreMoveTest {
    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 3).withObjectStore().startAll();
    private final BackupCalls backups = new BackupCalls(cluster);
    private final TieredTopic topic = new TieredTopic(cluster, "events").create(Map.of("local.retention.bytes", "0"));

    @Test
    void aNodeOnACopyStopsLocalDeletionAndBackups() {
        backups.backUp();
        ScriptedStore copy = cluster.store().copy();
        move(3, copy);
        topic.fillTo(4);

        topic.awaitError("see different object stores");
        backups.awaitHealth("STORE_OPTIONS_DIFFER", "object.store.url");
        BackupJob job = backups.awaitEnd(backups.create(""));
        assertTrue(job.getError().contains("see different object stores"), job::toString);
        assertEquals(0, topic.status().localStartOffset());

        move(1, copy);
        move(2, copy);
        topic.awaitLocalStart(3);
        topic.awaitRecords(0, 4);
        assertEquals(List.of(), backups.verify(1, backups.backUp()).getProblemsList());
    }

    @Test
    void aRestoreOfTieredRecordsWaitsWhileANodeIsOnACopy() {
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        Backup backup = backups.backUp();
        move(3, cluster.store().copy());

        BackupJob job = backups.restore(backup, "topic: 'events' new_name: 'again'");
        backups.await(job, current -> current.getError().contains("see different object stores"));

        move(3, cluster.store());
        backups.complete(job);
    }

    @Test
    void aFrozenStoreIsMovedWithRollingRestarts() {
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        Backup backup = backups.backUp();
        TextCalls.of(cluster).setOption("BROKER", "", "object.store.frozen", "true");
        ScriptedStore copy = cluster.store().copy();
        topic.fillTo(5);
        assertEquals("OBJECT_STORE_NOT_CONFIGURED", failureOf(() -> backups.create("")));
        assertEquals("OBJECT_STORE_NOT_CONFIGURED", failureOf(() -> backups.delete(backup.getBackupId())));
        backups.awaitHealth("STORE_FROZEN", "frozen");
        cluster.advance(Duration.ofMinutes(6));
        assertEquals(copy.keys(""), cluster.store().keys(""));

        List.of(1, 2, 3).forEach(id -> move(id, copy));
        assertEquals(List.of(), backups.scrub().getCorruptionList());
        TextCalls.of(cluster).setOption("BROKER", "", "object.store.frozen", "false");
        topic.awaitLocalStart(4);
        topic.awaitRecords(0, 5);
    }

    @Test
    void aCopyThatLacksLaterSegmentsIsReportedWithoutARead() {
        backups.backUp();
        ScriptedStore copy = cluster.store().copy();
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        List.of(1, 2, 3).forEach(id -> move(id, copy));

        backups.awaitHealth("OBJECT_CORRUPT", "the former location of the store");
    }

    private void move(int id, ScriptedStore store) {
        cluster.stop(id);
        cluster.broker(id).useStore(store);
        cluster.start(id);
    }
}
