package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.OrphanedTopic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The tiered objects of topics that the metadata has lost are reported, and deleted only on request. */
class OrphanedObjectsTest {
    private static final String ORPHANED = "OBJECTS_ORPHANED";

    /** Covers two searches, and many passes of the garbage collector. */
    private static final Duration LONG = Duration.ofSeconds(45);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("object.store.gc.interval.ms", "2000")
            .withObjectStore()
            .startAll();
    private final ScriptedStore store = cluster.store();
    private final BackupCalls backups = new BackupCalls(cluster);

    @Test
    void objectsOfALostTopicStayUntilTheOperatorDeletesThem() {
        TieredTopic kept = tier("kept");
        String lost = tierWithoutBroker1();
        recoverFromBroker1();
        takeOver();
        List<String> objects = objects(lost);
        long bytes = objects.stream().mapToLong(key -> store.get(key).length).sum();

        backups.awaitHealth(ORPHANED, "`balsa backup delete-orphans`");
        String warning = backups.health(ORPHANED);
        assertTrue(bytes > 0 && warning.contains(objects.size() + " objects with " + bytes + " bytes"), warning);
        assertEquals(
                List.of(OrphanedTopic.newBuilder()
                        .setTopicId(lost)
                        .setObjectCount(objects.size())
                        .setSizeBytes(bytes)
                        .build()),
                list());
        assertEquals("INVALID_REQUEST", failureOf(() -> delete(lost, id(kept))));
        assertEquals("INVALID_REQUEST", failureOf(() -> delete(lost, new UUID(1, 1).toString())));
        cluster.advance(LONG);
        assertEquals(objects, objects(lost));

        delete(lost);
        delete(lost);

        assertEquals(List.of(), list());
        cluster.await("the objects are deleted", () -> objects(lost).isEmpty());
        assertEquals("", backups.health(ORPHANED));
        kept.awaitRecords(0, 3);
    }

    /** The recovered cluster has no other use for the store. It is in the position of a copy whose original runs. */
    @Test
    void nothingIsDeletedWhileAnotherCopyOwnsTheStore() {
        String lost = tierWithoutBroker1();
        recoverFromBroker1();
        List<String> objects = objects(lost);

        backups.awaitHealth(ORPHANED, "another copy");
        assertFalse(backups.health(ORPHANED).contains("delete-orphans"));
        assertEquals("OBJECT_STORE_NOT_CONFIGURED", failureOf(() -> delete(lost)));
        takeOver();
        cluster.advance(LONG);
        assertEquals(objects, objects(lost));

        delete(lost);
        cluster.await("the objects are deleted", () -> objects(lost).isEmpty());
    }

    @Test
    void backupThatTheMetadataHasLostKeepsItsObjects() {
        String lost = tierWithoutBroker1();
        Backup backup = backups.backUp();
        recoverFromBroker1();
        takeOver();
        List<String> objects = objects(lost);

        delete(lost);
        cluster.advance(LONG);

        assertEquals(objects, objects(lost));
        assertEquals(List.of(), backups.verify(1, backup).getProblemsList());
        backups.delete(backup.getBackupId());
        cluster.await("the objects are deleted", () -> objects(lost).isEmpty());
    }

    @Test
    void objectsOfARunningRestoreAreNoOrphans() {
        String original = id(tier("events"));
        Backup backup = backups.backUp();
        // The restore copies one object, and stalls before it creates the topic.
        store.fail((operation, key) -> operation.equals("put")
                && isCopy(key, original)
                && !copies(original).isEmpty());
        BackupJob job = backups.restore(backup, "topic: 'events' new_name: 'again'");
        cluster.await("an object is copied", () -> !copies(original).isEmpty());

        cluster.advance(LONG);

        assertEquals(List.of(), list());
        assertEquals("", backups.health(ORPHANED));
        store.heal();
        backups.complete(job);
        new TieredTopic(cluster, "again").awaitRecords(0, 3);
    }

    /** Leaves two of three records only in the store. */
    private TieredTopic tier(String name) {
        TieredTopic topic = new TieredTopic(cluster, name).create(Map.of("local.retention.bytes", "0"));
        topic.fillTo(3);
        topic.awaitLocalStart(2);
        return topic;
    }

    /** Returns the id of a topic that broker 1 never learns of. */
    private String tierWithoutBroker1() {
        cluster.kill(1);
        // A new controller takes every broker for alive at first, and would place a replica there.
        cluster.advance(Duration.ofSeconds(15));
        return id(tier("lost"));
    }

    private void recoverFromBroker1() {
        cluster.kill(2, 3);
        cluster.start(1);
        cluster.via(1).recover(2, 3);
    }

    /** Runs the command that health names, which the lost interval has made necessary. */
    private void takeOver() {
        String sequence = cluster.retry(() -> {
            Matcher command = Pattern.compile("object.store.takeover=(\\d+)").matcher(backups.health(ORPHANED));
            assertTrue(command.find(), () -> cluster.via(1).health().toString());
            return command.group(1);
        });
        TextCalls.of(cluster).setOption("BROKER", "", "object.store.takeover", sequence);
    }

    private String id(TieredTopic topic) {
        return topic.replica(topic.leader()).topicId().toString();
    }

    private List<String> objects(String topicId) {
        return store.keys(ObjectKeys.CLUSTERS).stream()
                .filter(key -> key.contains("/topics/" + topicId))
                .toList();
    }

    private List<String> copies(String originalId) {
        return store.keys(ObjectKeys.CLUSTERS).stream()
                .filter(key -> isCopy(key, originalId))
                .toList();
    }

    private static boolean isCopy(String key, String originalId) {
        return key.contains("/topics/") && !key.contains(originalId);
    }

    private List<OrphanedTopic> list() {
        return TextCalls.of(cluster)
                .call(BackupServiceGrpc.getListOrphanedObjectsMethod(), "")
                .getTopicsList();
    }

    private void delete(String... topicIds) {
        String request =
                Stream.of(topicIds).map(id -> "topic_ids: '" + id + "'").collect(Collectors.joining(" "));
        var _ = TextCalls.of(cluster).call(BackupServiceGrpc.getDeleteOrphanedObjectsMethod(), request);
    }
}
