package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.request;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static dev.balsa.broker.server.TransactionCalls.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.testing.MemoryObjectStore;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Restores that involve logins or a blocked thread, which the simulator lacks. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestoreTest {
    private final MemoryObjectStore store = new MemoryObjectStore();
    private LocalBrokers original;
    private LocalBrokers single;
    private String backupId;
    private BackupContents contents;

    @BeforeAll
    void backUp(@TempDir Path directory) throws Exception {
        original = start(directory.resolve("original"));
        single = start(directory.resolve("single"));
        retry(() -> call(original, TopicServiceGrpc.getCreateTopicMethod(), "name: 'orders' partitions: 2"));
        try (var admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + original.clientPort(1)))) {
            admin.security().setUser(AuthorizedCluster.ADMIN, "a forgotten password");
            admin.security().setUser("reader", AuthorizedCluster.password("reader"));
            admin.security()
                    .createAcls(List.of(AclBinding.allow(
                            "User:reader", AclBinding.Operation.READ, AclBinding.ResourceType.TOPIC, "orders")));
        }
        BrokerCalls.produceWithRetry(original, 1, "orders", 0, "w1");
        backupId = backUp(original);
        contents = StoredObjects.read(
                store,
                StoredObjects.readManifest(store, new ObjectKeys(original.clusterId()).manifest(backupId))
                        .getContents(),
                BackupContents.parser());
    }

    @AfterAll
    void stop() {
        original.close();
        single.close();
    }

    @Test
    void jobFinishesChecksThatOutlastTheCall() throws IOException {
        String key = chunkKey();
        Runnable resume = store.block(call -> call.key().equals(key));
        BackupJob job = restore(single, backupId, "topic: 'orders' configs {key: 'retention.ms' value: '1'}");
        eventually(() -> status(single, job).getPhase().equals("checking objects"));
        assertEquals(List.of(), topics(single));
        resume.run();
        assertTrue(complete(single, job).getWarnings(0).contains("retention.ms=-1"));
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

    private String chunkKey() throws IOException {
        return StoredObjects.read(
                        store, contents.getTopics(0).getPartitions(0).getDescription(), PartitionBackup.parser())
                .getObjects(0)
                .getKey();
    }

    private LocalBrokers start(Path directory) throws Exception {
        LocalBrokers brokers = new LocalBrokers(directory, 1, 1).objectStore(store);
        brokers.start(1);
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

    private static MetadataImage image(LocalBrokers brokers) {
        return brokers.broker(brokers.runningIds().getFirst()).image();
    }

    private static List<String> topics(LocalBrokers brokers) {
        return image(brokers).topics().keySet().stream()
                .filter(name -> !TopicName.isInternal(name))
                .toList();
    }
}
