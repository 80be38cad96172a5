package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.request;
import static dev.balsa.broker.server.BrokerCalls.target;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static dev.balsa.broker.server.TransactionCalls.reason;
import static dev.balsa.broker.server.TransactionCalls.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.backup.restore.RestoreAgent;
import dev.balsa.broker.cluster.replica.RestoreProgress;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionOffsets;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.testing.MemoryObjectStore;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Restores one backup of three brokers into other clusters, and into its own. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestoreTest {
    private static final TopicPartition FIRST = target("orders", 0);
    private static final TopicPartition SECOND = target("orders", 1);

    private final MemoryObjectStore store = new MemoryObjectStore();
    private LocalBrokers original;
    private LocalBrokers single;
    private TransactionalProducer open;
    private String backupId;
    private BackupContents contents;

    @BeforeAll
    void backUp(@TempDir Path directory) throws Exception {
        original = start(directory.resolve("original"), 3, Map.of("object.store.gc.interval.ms", "1000"));
        single = start(
                directory.resolve("single"), 1, Map.of("log.retention.ms", "1", "auto.create.topics.enable", "true"));
        retry(() -> call(
                original,
                TopicServiceGrpc.getCreateTopicMethod(),
                "name: 'orders' partitions: 2 configs {key: 'min.insync.replicas' value: '2'}"));
        try (var admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + original.clientPort(1)))) {
            admin.security().setUser(AuthorizedCluster.ADMIN, "a forgotten password");
            admin.security().setUser("reader", AuthorizedCluster.password("reader"));
            admin.security()
                    .createAcls(List.of(AclBinding.allow(
                            "User:reader", AclBinding.Operation.READ, AclBinding.ResourceType.TOPIC, "orders")));
        }
        TransactionCalls client = client(original);
        client.write(write(1));
        open = client.init("open", 600_000);
        client.produce(open, "open", FIRST);
        client.commitOffset(open, "pending", FIRST, 9);
        backupId = backUp(original);
        client.produce(open, "open", SECOND);
        client.end(open, true);
        client.write(write(2));
        contents = StoredObjects.read(
                store,
                StoredObjects.readManifest(store, new ObjectKeys(original.clusterId()).manifest(backupId))
                        .getContents(),
                BackupContents.parser());
    }

    @AfterEach
    void emptyTarget() {
        store.setDown(false);
        call(single, BackupServiceGrpc.getCancelRestoreMethod(), "");
        topics(single).forEach(name -> call(single, TopicServiceGrpc.getDeleteTopicMethod(), "name: '" + name + "'"));
    }

    @AfterAll
    void stop() {
        original.close();
        single.close();
    }

    @Test
    void smallerClusterContinuesExactlyOnceFromTheCut() {
        Set<String> objects = Set.copyOf(store.contents(new ObjectKeys(original.clusterId()).backupData(backupId))
                .keySet());
        // An id that the cluster has used before must not hide the one in the backup.
        client(single).init("writer", 1_000);
        BackupJob job = complete(single, restore(single, backupId, ""));
        assertEquals(2, job.getDonePartitions());
        assertTrue(job.getWarningsList().toString().contains("too few brokers"), job::toString);
        assertEquals(
                Map.of("min.insync.replicas", "2", "retention.ms", "604800000"),
                image(single).topic("orders").configs());
        assertEquals(image(original).security(), image(single).security());
        assertTrue(image(single).nextProducerId() > image(original).nextProducerId());
        assertContinuesFromTheCut(single);
        assertEquals(
                objects,
                store.contents(new ObjectKeys(original.clusterId()).backupData(backupId))
                        .keySet());
    }

    @Test
    void largerClusterResumesAfterAFailover(@TempDir Path directory) throws Exception {
        complete(single, restore(single, backupId, ""));
        String second = backUp(single);
        try (LocalBrokers large = start(directory, 3, Map.of())) {
            failImports();
            BackupJob job = restore(large, second, "replication_factor: 3");
            eventually(() -> status(large, job).getPhase().contains("offsets"));
            int controller = BrokerCalls.metadata(large, 1).getControllerId();
            large.stop(controller);
            eventually(() -> !status(large, job).getError().isEmpty());
            store.setDown(false);
            complete(large, job);
            assertEquals(3, image(large).topic("orders").replicationFactor());
            assertContinuesFromTheCut(large);
        }
    }

    @Test
    void clientsWaitUntilTheRestoreEnds() {
        failImports();
        BackupJob job = restore(single, backupId, "");
        eventually(() -> BrokerCalls.metadata(single, 1).getTopicsList().stream()
                .anyMatch(topic -> topic.getPartitions(0).getLeader().getLeaderId() == 1));
        assertEquals(
                "NO_LEADER",
                BrokerCalls.produce(single, 1, "orders", 0, "early").getError().getReason());
        assertEquals(
                "NO_LEADER",
                BrokerCalls.produce(single, 1, "new", 0, "early").getError().getReason());
        assertEquals(List.of("orders"), topics(single));
        assertEquals(
                ErrorReason.NO_LEADER,
                reason(() -> call(single, OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'g'")));
        assertEquals(
                ErrorReason.NO_LEADER, reason(() -> client(single).service().writeTransaction(write(1))));
        assertEquals(
                ErrorReason.BACKUP_IN_PROGRESS,
                reason(() -> call(single, TopicServiceGrpc.getDeleteTopicMethod(), "name: 'orders'")));

        assertEquals(
                job.getJobId(),
                call(single, BackupServiceGrpc.getCancelRestoreMethod(), "")
                        .getJob()
                        .getJobId());
        assertEquals(List.of(), topics(single));
    }

    @Test
    void corruptObjectFailsByNameAndLeavesAnEmptyCluster() throws IOException {
        String key = chunkKey();
        byte[] intact = store.contents("clusters/").get(key).clone();
        store.corrupt(key, 0);
        BackupJob job = end(single, restore(single, backupId, ""));
        store.put(key, intact);
        assertTrue(job.getError().contains(key), job::toString);
        assertEquals(List.of(), topics(single));
        assertNull(image(single).topic(TopicName.TRANSACTIONS));

        complete(single, restore(single, backupId, ""));
        assertContinuesFromTheCut(single);
    }

    @Test
    @SuppressWarnings("NullAway") // A report needs no coordinators.
    void everyFailedReplicaIsReportedAsFailed() {
        Broker broker = original.broker(1);
        var failed = new RestoreProgress(new PartitionId("orders", 0), 0, 1, "the disk is full", false);
        var agent = new RestoreAgent(
                () -> image(original),
                broker.replicas(),
                () -> Collections.nCopies(1_000, failed),
                null,
                null,
                () -> 0);

        assertTrue(agent.progress(0).join().getReplicasList().stream()
                .noneMatch(replica -> replica.getError().isEmpty()));
    }

    @Test
    void rejectedRestoreChangesNothing() throws IOException {
        MetadataImage before = image(single);
        assertEquals(ErrorReason.CLUSTER_NOT_EMPTY, reason(() -> restore(original, backupId, "")));
        assertEquals(ErrorReason.TOPIC_EXISTS, reason(() -> restore(original, backupId, "topic: 'orders'")));
        Map.of(
                        "topic: 'other'",
                        ErrorReason.INVALID_REQUEST,
                        "new_name: 'x'",
                        ErrorReason.INVALID_REQUEST,
                        "topic: 'orders' new_name: '__groups'",
                        ErrorReason.INVALID_NAME,
                        "replication_factor: 8",
                        ErrorReason.INVALID_REPLICATION_FACTOR,
                        "configs {key: 'retention.ms' value: 'x'}",
                        ErrorReason.INVALID_CONFIG)
                .forEach((fields, expected) ->
                        assertEquals(expected, reason(() -> restore(single, backupId, fields)), fields));
        String key = chunkKey();
        byte[] intact = store.contents("clusters/").get(key);
        store.lose(key);
        try {
            assertEquals(ErrorReason.OBJECT_CORRUPT, reason(() -> restore(single, backupId, "")));
        } finally {
            store.put(key, intact);
        }
        assertEquals(before.backups().jobs(), image(single).backups().jobs());
        assertEquals(before.topics(), image(single).topics());
    }

    @Test
    void jobFinishesChecksThatOutlastTheCall() throws IOException {
        String key = chunkKey();
        Runnable resume = store.block(call -> call.key().equals(key));
        BackupJob job = restore(single, backupId, "topic: 'orders' configs {key: 'retention.ms' value: '1000'}");
        eventually(() -> status(single, job).getPhase().equals("checking objects"));
        assertEquals(List.of(), topics(single));
        resume.run();
        assertTrue(complete(single, job).getWarnings(0).contains("retention.ms=-1"));
    }

    @Test
    void topicIsRestoredBesideItsOriginal() {
        complete(
                original,
                restore(
                        original,
                        backupId,
                        "topic: 'orders' new_name: 'copy' configs {key: 'retention.ms' value: '-1'}"));
        TransactionCalls client = client(original);
        TopicPartition copy = target("copy", 0);
        TransactionalProducer sameProducerId = client.init("open", 600_000);
        client.produce(sameProducerId, "new", copy);
        client.end(sameProducerId, true);
        assertEquals(List.of("w1", "new"), client.readCommitted(copy));
        assertEquals(List.of("w1", "open", "w2"), client.readCommitted(FIRST));
        assertEquals(-1, client.stableOffset("g", copy));
        assertEquals("-1", image(original).topic("copy").configs().get("retention.ms"));
        assertNotEquals(
                image(original).topic("orders").id(),
                image(original).topic("copy").id());
    }

    @Test
    void usersAndAclsApplyAndTheOperatorKeepsItsPassword(@TempDir Path directory) throws Exception {
        try (var cluster = new AuthorizedCluster(directory, brokers -> brokers.objectStore(store))) {
            cluster.admin().backups().restoreCluster(backupId, 0);
            cluster.awaitPropagation();
            eventually(() -> image(cluster.brokers()).backups().running().isEmpty());
            var fetch = FetchServiceGrpc.getFetchMethod();
            String orders = "partitions {target {topic: 'orders'}}";
            for (String user : List.of("reader", AuthorizedCluster.ADMIN)) {
                eventually(() -> cluster.call(1, user, fetch, orders).text().contains("w1"));
            }
            assertEquals(
                    Set.of("TOPIC_AUTHORIZATION_FAILED"),
                    cluster.call(1, AuthorizedCluster.ANONYMOUS, fetch, orders).errors());
        }
    }

    @Test
    void tieredSegmentsAreCopiedAndAbandonedCopiesCollected() {
        TieredTopic source = new TieredTopic(single, store, "tiered")
                .create(Map.of("retention.ms", "-1", "local.retention.bytes", "0"));
        source.fillTo(3);
        source.awaitLocalStart(2);
        String backup = backUp(single);
        String own = new ObjectKeys(original.clusterId()).topics();
        assertEquals(
                ErrorReason.INVALID_CONFIG,
                reason(() -> restore(
                        original, backup, "topic: 'tiered' configs {key: 'remote.storage.enable' value: 'false'}")));

        store.setFaults(call -> call.key().startsWith(own) && call.key().endsWith(".idx")
                ? MemoryObjectStore.Outcome.FAIL
                : MemoryObjectStore.Outcome.SUCCEED);
        restore(original, backup, "topic: 'tiered'");
        eventually(() -> store.contents(own).size() >= 2);
        retry(() -> call(original, BackupServiceGrpc.getCancelRestoreMethod(), ""));
        store.setDown(false);
        eventually(() -> store.contents(own).isEmpty());

        complete(original, restore(original, backup, "topic: 'tiered'"));
        source.awaitRecords(0, 3);
        source.objects("").forEach(store::lose);
        new TieredTopic(original, store, "tiered").awaitRecords(0, 3);
    }

    private void assertContinuesFromTheCut(LocalBrokers brokers) {
        TransactionCalls client = client(brokers);
        assertEquals(List.of("w1"), client.readCommitted(FIRST));
        FetchedOffset offset = retry(() -> call(brokers, OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'g'"))
                .getOffsets(0);
        assertEquals(
                List.of(1L, 1, "note"), List.of(offset.getOffset(), offset.getLeaderEpoch(), offset.getMetadata()));
        assertEquals(-1, client.stableOffset("pending", FIRST));
        assertEquals(ErrorReason.PRODUCER_FENCED, reason(() -> client.end(open, true)));
        assertTrue(client.write(write(1)).getDuplicate());
        assertFalse(client.write(write(2)).getDuplicate());
        assertEquals(List.of("w1", "w2"), client.readCommitted(FIRST));
        assertEquals(List.of("w1", "w2"), client.readCommitted(SECOND));
    }

    private static WriteTransactionRequest write(int sequence) {
        return WriteTransactionRequest.newBuilder()
                .setTransactionalId("writer")
                .setSequence(sequence)
                .addWrites(TransactionCalls.write(FIRST, "w" + sequence))
                .addWrites(TransactionCalls.write(SECOND, "w" + sequence))
                .setOffsets(TransactionOffsets.newBuilder()
                        .setGroup("g")
                        .addOffsets(OffsetCommit.newBuilder()
                                .setTarget(FIRST)
                                .setOffset(sequence)
                                .setLeaderEpoch(1)
                                .setMetadata("note")))
                .build();
    }

    private String chunkKey() throws IOException {
        return StoredObjects.read(
                        store, contents.getTopics(0).getPartitions(0).getDescription(), PartitionBackup.parser())
                .getObjects(0)
                .getKey();
    }

    private void failImports() {
        store.setFaults(call -> call.operation() == MemoryObjectStore.Operation.GET
                        && call.key().endsWith(".rows")
                ? MemoryObjectStore.Outcome.FAIL
                : MemoryObjectStore.Outcome.SUCCEED);
    }

    private LocalBrokers start(Path directory, int size, Map<String, String> options) throws Exception {
        String coordinators = size == 1 ? "3" : "2";
        LocalBrokers brokers = new LocalBrokers(directory, size, size)
                .objectStore(store)
                .option("offsets.topic.num.partitions", coordinators)
                .option("transaction.state.log.num.partitions", coordinators);
        options.forEach(brokers::option);
        for (int id = 1; id <= size; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        return brokers;
    }

    private static String backUp(LocalBrokers brokers) {
        return complete(
                        brokers,
                        retry(() -> call(brokers, BackupServiceGrpc.getCreateBackupMethod(), ""))
                                .getJob())
                .getBackupId();
    }

    private static BackupJob restore(LocalBrokers brokers, String backup, String fields) {
        String text = "backup_id: '" + backup + "' request_id: '" + UUID.randomUUID() + "' " + fields;
        return retry(() -> call(brokers, BackupServiceGrpc.getRestoreBackupMethod(), text))
                .getJob();
    }

    private static BackupJob complete(LocalBrokers brokers, BackupJob job) {
        BackupJob ended = end(brokers, job);
        assertEquals(BackupJobState.BACKUP_JOB_STATE_COMPLETE, ended.getState(), ended::toString);
        return ended;
    }

    private static BackupJob end(LocalBrokers brokers, BackupJob job) {
        AuthorizedCluster.eventually(() -> {
            BackupJob current = status(brokers, job);
            assertNotEquals(BackupJobState.BACKUP_JOB_STATE_RUNNING, current.getState(), current::toString);
        });
        return status(brokers, job);
    }

    private static BackupJob status(LocalBrokers brokers, BackupJob job) {
        BackupJob newest = retry(() -> call(brokers, BackupServiceGrpc.getGetBackupStatusMethod(), ""))
                .getJobs(0);
        assertEquals(job.getJobId(), newest.getJobId());
        return newest;
    }

    private static <Q, R> R call(LocalBrokers brokers, MethodDescriptor<Q, R> method, String text) {
        return ClientCalls.blockingUnaryCall(
                brokers.channel(brokers.runningIds().getFirst()),
                method,
                CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
                request(method, text));
    }

    private static TransactionCalls client(LocalBrokers brokers) {
        return new TransactionCalls(brokers, brokers.runningIds().getFirst());
    }

    private static MetadataImage image(LocalBrokers brokers) {
        return brokers.broker(brokers.runningIds().getFirst()).image();
    }

    private static List<String> topics(LocalBrokers brokers) {
        return image(brokers).topics().keySet().stream()
                .filter(name -> !TopicName.isInternal(name))
                .toList();
    }
}
