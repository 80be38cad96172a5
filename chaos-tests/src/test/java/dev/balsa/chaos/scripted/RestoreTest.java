package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.backup.partition.RestoreProgress;
import dev.balsa.broker.backup.restore.RestoreAgent;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.simulated.ScriptedStore;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Restores a backup of three brokers, taken during an open transaction, into other clusters and into its own. */
class RestoreTest {
    private static final TopicPartition FIRST = partition("orders", 0);
    private static final TopicPartition SECOND = partition("orders", 1);

    private final ScriptedCluster original =
            new ScriptedCluster(3, 3).withObjectStore().startAll();
    private final ScriptedStore store = original.store();
    private final BackupCalls ofOriginal = new BackupCalls(original);
    private ScriptedCluster single;
    private BackupCalls ofSingle;
    private TransactionalProducer open;
    private Backup backup;

    @BeforeEach
    void backUp() {
        original.via(1).createTopic("orders", 2, 3, Map.of("min.insync.replicas", "2"));
        TextCalls calls = TextCalls.of(original);
        calls.call(SecurityServiceGrpc.getSetUserMethod(), "name: 'reader' password: 'secret of reader'");
        calls.call(
                SecurityServiceGrpc.getCreateAclsMethod(),
                "acls {principal: 'User:reader' host: '*' resource_type: ACL_RESOURCE_TYPE_TOPIC resource_name: 'orders'"
                        + " pattern_type: ACL_PATTERN_TYPE_LITERAL operation: ACL_OPERATION_TYPE_READ"
                        + " permission: ACL_PERMISSION_TYPE_ALLOW}");
        calls.setOption("BROKER", "", "log.message.timestamp.after.max.ms", "7200000");
        TextTransactions client = client(original);
        client.write(write(1));
        open = client.init("open", "first");
        client.produce(open, "open", FIRST);
        client.commitOffset(open, "pending", FIRST, 9);
        backup = ofOriginal.backUp();
        client.produce(open, "open", SECOND);
        client.commit(open);
        client.write(write(2));

        single = original.otherCluster(1)
                .option("offsets.topic.num.partitions", "3")
                .option("transaction.state.log.num.partitions", "3")
                .option("log.retention.ms", "1")
                .option("auto.create.topics.enable", "true")
                .startAll();
        ofSingle = new BackupCalls(single);
    }

    @Test
    void smallerClusterContinuesExactlyOnceFromTheCut() {
        String data = new ObjectKeys(backup.getClusterId()).backupData(backup.getBackupId());
        List<String> objects = store.keys(data);
        // An id that the cluster has used before must not hide the one in the backup.
        client(single).init("writer", "earlier");

        BackupJob job = ofSingle.complete(ofSingle.restore(backup, ""));

        assertEquals(2, job.getDonePartitions());
        assertTrue(job.getWarningsList().toString().contains("too few brokers"), job::toString);
        assertEquals(
                Map.of("min.insync.replicas", "2", "retention.ms", "604800000"),
                image(single).topic("orders").configs());
        assertEquals(image(original).security(), image(single).security());
        assertTrue(image(single).nextProducerId() > image(original).nextProducerId());
        assertContinuesFromTheCut(single);
        assertEquals(objects, store.keys(data));
    }

    @Test
    void largerClusterResumesAfterAFailover() {
        ofSingle.complete(ofSingle.restore(backup, ""));
        Backup second = ofSingle.backUp();
        ScriptedCluster large = single.otherCluster(3).startAll();
        BackupCalls ofLarge = new BackupCalls(large);
        failImports();
        BackupJob job = ofLarge.restore(second, "replication_factor: 3");
        ofLarge.await(job, stuck -> stuck.getPhase().contains("offsets"));

        large.kill(large.via(1).metadata().getControllerId());
        ofLarge.await(job, resumed -> !resumed.getError().isEmpty());
        store.heal();

        ofLarge.complete(job);
        assertEquals(3, image(large).topic("orders").replicationFactor());
        assertContinuesFromTheCut(large);
    }

    @Test
    void clientsWaitUntilTheRestoreEnds() {
        failImports();
        BackupJob job = ofSingle.restore(backup, "");
        assertEquals(1, single.via(1).leader("orders", 0));

        TextCalls calls = TextCalls.of(single);
        assertEquals(
                "NO_LEADER",
                single.via(1).tryProduce("orders", 0, "early").getError().getReason());
        assertEquals(
                "NO_LEADER",
                single.via(1).tryProduce("new", 0, "early").getError().getReason());
        assertEquals(List.of("orders"), topics(single));
        assertEquals("NO_LEADER", failureOf(() -> calls.send(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'g'")));
        assertEquals(
                "NO_LEADER", failureOf(() -> calls.send(TransactionServiceGrpc.getWriteTransactionMethod(), write(1))));
        assertEquals(
                "BACKUP_IN_PROGRESS",
                failureOf(() -> calls.send(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'orders'")));

        assertEquals(job.getJobId(), ofSingle.cancelRestore().getJobId());
        assertEquals(List.of(), topics(single));
    }

    @Test
    void corruptObjectFailsByNameAndLeavesAnEmptyCluster() throws IOException {
        String key = chunkKey();
        byte[] intact = store.get(key);
        store.corrupt(key, 0);

        BackupJob job = ofSingle.awaitEnd(ofSingle.restore(backup, ""));

        assertTrue(job.getError().contains(key), job::toString);
        assertEquals(List.of(), topics(single));
        assertNull(image(single).topic(TopicName.TRANSACTIONS));
        assertEquals(Map.of(), image(single).security().entries());
        assertEquals(Map.of(), image(single).dynamicConfigs());
        single.eventually(() -> assertEquals(
                List.of(),
                TextCalls.of(single)
                        .call(GroupServiceGrpc.getListGroupsMethod(), "")
                        .getGroupsList()));

        store.put(key, intact);
        ofSingle.complete(ofSingle.restore(backup, ""));
        assertContinuesFromTheCut(single);
    }

    @Test
    void everyFailedReplicaIsReportedAsFailed() {
        var failed = new RestoreProgress(
                new PartitionId("orders", 0),
                0,
                1,
                Optional.of(new RestoreProgress.Delay("no store", RestoreProgress.Cause.TRANSIENT)));
        Replicas replicas = original.broker(1).node().broker().replicas();
        var agent = new RestoreAgent(
                () -> image(original),
                replicas,
                () -> Collections.nCopies(1_000, failed),
                null,
                null,
                List.of(),
                () -> 0);
        assertEquals(
                1_000,
                agent.progress(0).resultNow().getReplicasList().stream()
                        .filter(replica -> !replica.getError().isEmpty())
                        .count());
    }

    @Test
    void rejectedRestoreChangesNothing() throws IOException {
        MetadataImage before = image(single);
        assertEquals("CLUSTER_NOT_EMPTY", failureOf(() -> ofOriginal.restore(backup, "")));
        assertEquals("TOPIC_EXISTS", failureOf(() -> ofOriginal.restore(backup, "topic: 'orders'")));
        assertRejected("INVALID_REQUEST", "topic: 'other'");
        assertRejected("INVALID_REQUEST", "new_name: 'x'");
        assertRejected("INVALID_NAME", "topic: 'orders' new_name: '__groups'");
        assertRejected("INVALID_REPLICATION_FACTOR", "replication_factor: 8");
        assertRejected("INVALID_CONFIG", "configs {key: 'retention.ms' value: 'x'}");
        store.lose(chunkKey());
        assertRejected("OBJECT_CORRUPT", "");

        assertEquals(before.backups().jobs(), image(single).backups().jobs());
        assertEquals(before.topics(), image(single).topics());
    }

    @Test
    void topicIsRestoredBesideItsOriginal() {
        ofOriginal.complete(ofOriginal.restore(
                backup, "topic: 'orders' new_name: 'copy' configs {key: 'retention.ms' value: '-1'}"));

        TextTransactions client = client(original);
        TopicPartition copy = partition("copy", 0);
        TransactionalProducer sameProducerId = client.init("open", "second");
        client.produce(sameProducerId, "new", copy);
        client.commit(sameProducerId);
        assertEquals(List.of("w1", "new"), client.readCommitted(copy));
        assertEquals(List.of("w1", "open", "w2"), client.readCommitted(FIRST));
        assertEquals(-1, client.stableOffset("g", copy));
        assertEquals("-1", image(original).topic("copy").configs().get("retention.ms"));
        assertNotEquals(
                image(original).topic("orders").id(),
                image(original).topic("copy").id());
    }

    @Test
    void tieredSegmentsAreCopiedAndAbandonedCopiesCollected() {
        TieredTopic source =
                new TieredTopic(single, "tiered").create(Map.of("retention.ms", "-1", "local.retention.bytes", "0"));
        source.fillTo(3);
        source.awaitLocalStart(2);
        Backup tiered = ofSingle.backUp();
        String own = new ObjectKeys(backup.getClusterId()).topics();
        String untiered = "topic: 'tiered' configs {key: 'remote.storage.enable' value: 'false'}";
        assertEquals("INVALID_CONFIG", failureOf(() -> ofOriginal.restore(tiered, untiered)));
        String discarding = untiered + " configs {key: 'remote.log.delete.on.disable' value: 'true'}";
        assertEquals("INVALID_CONFIG", failureOf(() -> ofOriginal.restore(tiered, discarding)));

        store.fail((_, key) -> key.startsWith(own) && key.endsWith(".idx"));
        ofOriginal.restore(tiered, "topic: 'tiered'");
        original.await("segments are copied", () -> store.keys(own).size() >= 2);
        ofOriginal.cancelRestore();
        store.heal();
        original.await("the copies are deleted", () -> store.keys(own).isEmpty());

        ofOriginal.complete(ofOriginal.restore(tiered, "topic: 'tiered'"));
        source.awaitRecords(0, 3);
        source.objects("").forEach(store::lose);
        new TieredTopic(original, "tiered").awaitRecords(0, 3);
    }

    private void assertRejected(String reason, String fields) {
        assertEquals(reason, failureOf(() -> ofSingle.restore(backup, fields)), fields);
    }

    private void assertContinuesFromTheCut(ScriptedCluster cluster) {
        TextTransactions client = client(cluster);
        assertEquals(List.of("w1"), client.readCommitted(FIRST));
        FetchedOffset offset = client.calls()
                .call(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'g'")
                .getOffsets(0);
        assertEquals(
                List.of(1L, 1, "note"), List.of(offset.getOffset(), offset.getLeaderEpoch(), offset.getMetadata()));
        assertEquals(-1, client.stableOffset("pending", FIRST));
        assertEquals("PRODUCER_FENCED", failureOf(() -> client.commit(open)));
        assertTrue(client.write(write(1)).getDuplicate());
        assertFalse(client.write(write(2)).getDuplicate());
        assertEquals(List.of("w1", "w2"), client.readCommitted(FIRST));
        assertEquals(List.of("w1", "w2"), client.readCommitted(SECOND));
    }

    private static String write(int sequence) {
        return "transactional_id: 'writer' sequence: " + sequence
                + " writes {" + TextTransactions.record(FIRST, "w" + sequence) + "}"
                + " writes {" + TextTransactions.record(SECOND, "w" + sequence) + "}"
                + " offsets {group: 'g' offsets {target {%s} offset: %d leader_epoch: 1 metadata: 'note'}}"
                        .formatted(TextTransactions.text(FIRST), sequence);
    }

    private String chunkKey() throws IOException {
        String manifest = new ObjectKeys(backup.getClusterId()).manifest(backup.getBackupId());
        BackupContents contents = StoredObjects.read(
                store.objects(),
                StoredObjects.readManifest(store.objects(), manifest).getContents(),
                BackupContents.parser());
        return StoredObjects.read(
                        store.objects(),
                        contents.getTopics(0).getPartitions(0).getDescription(),
                        PartitionBackup.parser())
                .getObjects(0)
                .getKey();
    }

    private void failImports() {
        store.fail((operation, key) -> operation.equals("get") && key.contains(".rows"));
    }

    private static TextTransactions client(ScriptedCluster cluster) {
        return new TextTransactions(TextCalls.of(cluster));
    }

    private static MetadataImage image(ScriptedCluster cluster) {
        return cluster.broker(cluster.running().getFirst()).image();
    }

    private static List<String> topics(ScriptedCluster cluster) {
        return image(cluster).topics().keySet().stream()
                .filter(name -> !TopicName.isInternal(name))
                .toList();
    }
}
