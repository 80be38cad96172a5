package dev.balsa.broker.server;

import static dev.balsa.broker.server.TieredTopic.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.proto.v1.BackupServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.testing.MemoryObjectStore;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows a partly consumed queue through everything that moves, rebuilds or restores a partition's state. */
@Tag("full")
class QueueDurabilityTest extends RecoveryFixture {
    private static final String QUEUE = "group: 'workers' topic: 'jobs' ";
    private static final Map<String, String> PLAIN = Map.of("remote.storage.enable", "false");
    private static final Map<String, String> TIERED = Map.of("local.retention.bytes", "0");
    private static final Map<String, String> COMPACTED =
            Map.of("remote.storage.enable", "false", "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0");

    @TempDir
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();
    private TieredTopic topic;
    private List<Delivery> delivered;
    private int produced;

    @Test
    void survivesAPowerFailureOfAllBrokers() throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        CrashFs[] disks = {
            new CrashFs(random.nextLong()), new CrashFs(random.nextLong()), new CrashFs(random.nextLong())
        };
        consumePartly(PLAIN, disks);
        List<CrashFs> after =
                Stream.of(disks).map(disk -> disk.afterPowerCut(random)).toList();
        kill(1, 2, 3);
        for (int id = 1; id <= 3; id++) {
            remove(id, "state");
            brokers.start(id, after.get(id - 1));
        }
        assertContinues();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movesWithInstallSnapshot(boolean isTiered) throws Exception {
        consumePartly(isTiered ? TIERED : COMPACTED, new ScriptedDisk());
        deleteShareEntries();
        Files.createDirectories(brokers.directory(2));
        start(2);
        BrokerCalls.awaitReady(brokers);
        call(PartitionServiceGrpc.getReassignPartitionMethod(), "target {topic: 'jobs'} replicas: 2");
        eventually(() -> assertTrue(topic.replica(2).view().leads()));
        eventually(() -> assertFalse(Files.exists(brokers.directory(1).resolve("topics/jobs-0"))));
        kill(2);
        start(2);
        assertContinues();
    }

    @Test
    void isRebuiltFromTheSnapshotFileOrReportedAsLost() throws Exception {
        consumePartly(COMPACTED, new ScriptedDisk());
        deleteShareEntries();
        kill(1);
        remove(1, "state");
        start(1);
        assertContinues();

        kill(1);
        remove(1, "state", "snapshots");
        start(1);
        eventually(() -> assertTrue(reportsLoss()));
        brokers.stop(1);
        start(1);
        eventually(() -> assertTrue(reportsLoss()));

        assertEquals(
                1,
                call(QueueServiceGrpc.getDescribeQueueMethod(), QUEUE)
                        .getQueues(0)
                        .getUnavailablePartitions());
        call(BackupServiceGrpc.getCreateBackupMethod(), "");
        eventually(() -> {
            var job = call(BackupServiceGrpc.getGetBackupStatusMethod(), "").getJobs(0);
            assertTrue(job.getError().contains("has lost the state of its queues"), job::toString);
        });
        call(QueueServiceGrpc.getDeleteQueueMethod(), QUEUE);
        eventually(() -> assertFalse(hasQueueState(topic)));
        assertEquals(List.of("0#1"), names(receive(1)));
        eventually(() -> assertFalse(reportsLoss()));
        awaitJob();
    }

    @Test
    void isReplayedFromTheMiddleIfTheEarlierRecordsAreDeleted() throws Exception {
        consumePartly(PLAIN, new ScriptedDisk());
        produce(2, TieredTopic.RECORD_BYTES);
        produce(2, 1);
        topic.deleteBefore(7);
        topic.awaitLocalStart(7);
        List<Delivery> later = receive(2);
        assertEquals("", acknowledge(later.get(1), "ACCEPT"));
        kill(1);
        remove(1, "state", "snapshots");
        start(1);

        eventually(() -> assertEquals("", acknowledge(later.get(0), "RELEASE delay_ms: 0")));
        assertEquals(List.of("7#2", "9#1"), names(receive(2)));
        assertFalse(reportsLoss());
    }

    @Test
    void survivesAForcedRecovery() throws Exception {
        consumePartly(PLAIN, new ScriptedDisk(), new ScriptedDisk(), new ScriptedDisk());
        long index = topic.replica(topic.leader()).appliedIndex();
        eventually(() -> assertTrue(topic.replica(1).appliedIndex() >= index));
        kill(2, 3);
        recover(2, 3);
        assertContinues();
    }

    @Test
    void drainsOnAFullDiskButLeavesTheReserve() throws Exception {
        ScriptedDisk disk = new ScriptedDisk();
        consumePartly(PLAIN, disk);
        call(QueueServiceGrpc.getCreateQueueMethod(), "group: 'probe' topic: 'jobs'");
        long reserveBytes = 32 << 20;
        eventually(
                () -> assertEquals(reserveBytes, Files.size(brokers.directory(1).resolve("balsa.reserve"))));
        disk.reportFree(reserveBytes * 7 / 8);
        eventually(() -> assertEquals(
                "DISK_FULL",
                BrokerCalls.produce(brokers, 1, "jobs", 0, "x").getError().getReason()));
        assertEquals(List.of("3#2", "4#1"), names(receive(2)));

        disk.reportFree(reserveBytes * 5 / 8);
        eventually(() -> assertEquals(
                "DISK_FULL",
                call(QueueServiceGrpc.getResetQueueMethod(), "group: 'probe' topic: 'jobs' earliest: true")
                        .getPartitions(0)
                        .getError()
                        .getReason()));
        assertEquals("DISK_FULL", acknowledge(delivered.get(1), "ACCEPT"));
        topic.deleteBefore(1);
        disk.reportFree(Long.MAX_VALUE);
        eventually(() -> assertEquals("", acknowledge(delivered.get(1), "ACCEPT")));
    }

    @Test
    void isRestoredWithItsClusterButNotWithItsTopic() throws Exception {
        consumePartly(PLAIN, new ScriptedDisk());
        call(BackupServiceGrpc.getCreateBackupMethod(), "");
        String backup = "backup_id: '" + awaitJob() + "' ";
        List<Delivery> later = receive(2);

        call(BackupServiceGrpc.getRestoreBackupMethod(), backup + "request_id: 'topic' topic: 'jobs' new_name: 'copy'");
        awaitJob();
        eventually(() -> assertFalse(hasQueueState(new TieredTopic(brokers, store, "copy"))));

        stopCluster();
        startCluster("restored", new ScriptedDisk());
        call(BackupServiceGrpc.getRestoreBackupMethod(), backup + "request_id: 'cluster'");
        awaitJob();
        assertNotEquals("", acknowledge(delivered.get(1), "ACCEPT"));
        assertEquals(List.of("1#2", "3#2", "4#1", "5#1"), names(receive(4)));
        later.forEach(delivery -> assertNotEquals("", acknowledge(delivery, "ACCEPT")));
        assertEquals(2, counts().getAccepted());
    }

    @ParameterizedTest
    @ValueSource(strings = {"retained", "tiered", "compacted"})
    void drainingNeitherOverflowsASegmentNorDeletesRecords(String kind) throws Exception {
        boolean isRetained = kind.equals("retained");
        consumePartly(isRetained ? PLAIN : kind.equals("tiered") ? TIERED : COMPACTED, new ScriptedDisk());
        topic.alter(Map.of("retention.bytes", "1MiB"));
        produce(194, 1);
        eventually(() -> {
            rejectAllInAnotherGroup();
            assertEquals(
                    "%020d.log".formatted(202),
                    topic.files(1).getLast().getFileName().toString());
        });
        if (!isRetained) {
            topic.awaitLocalStart(202);
        }
        for (Path file : topic.files(1)) {
            assertTrue(Files.size(file) <= 1 << 20, file::toString);
        }
        produce(1, 1);
        kill(1);
        remove(1, "state");
        start(1);
        topic.awaitRecords(0, produced);
        assertContinues();
    }

    /** Distinct causes make large SHARE entries. */
    private void rejectAllInAnotherGroup() {
        String group = "group: '" + UUID.randomUUID() + "' ";
        StringBuilder request = new StringBuilder(group);
        for (Delivery delivery : call(
                        QueueServiceGrpc.getReceiveMethod(),
                        group + "topic: 'jobs' start: QUEUE_START_EARLIEST max_records: 200 wait_ms: 5000")
                .getDeliveriesList()) {
            request.append(" acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_REJECT reason: '%0500d'}"
                    .formatted(delivery.getReceipt(), delivery.getRecord().getOffset()));
        }
        assertFalse(call(QueueServiceGrpc.getAcknowledgeMethod(), request.toString())
                .getResults(0)
                .hasError());
    }

    @Test
    void aReplicaWithoutItsStateIsRepairedByAReassignment() throws Exception {
        consumePartly(COMPACTED, new ScriptedDisk(), new ScriptedDisk(), new ScriptedDisk());
        deleteShareEntries();
        brokers.stop(3);
        remove(3, "state", "snapshots");
        start(3);
        eventually(() -> assertTrue(reportsLoss()));

        call(PartitionServiceGrpc.getReassignPartitionMethod(), "target {topic: 'jobs'} replicas: [1, 2]");
        eventually(() -> assertFalse(Files.exists(brokers.directory(3).resolve("topics/jobs-0"))));
        call(PartitionServiceGrpc.getReassignPartitionMethod(), "target {topic: 'jobs'} replicas: [3, 1, 2]");
        topic.moveLeaderTo(3);
        assertContinues();
    }

    private void startCluster(String name, FileIo... disks) throws Exception {
        connect(
                new LocalBrokers(directory.resolve(name), disks.length, disks.length)
                        .objectStore(store)
                        .option("log.retention.check.interval.ms", "100"),
                1);
        for (int id = 1; id <= disks.length; id++) {
            disks[id - 1].createDirectories(brokers.directory(id));
            for (Path parent = brokers.directory(id).getParent(); parent != null; parent = parent.getParent()) {
                disks[id - 1].syncDirectory(parent);
            }
            brokers.start(id, disks[id - 1]);
        }
        BrokerCalls.awaitReady(brokers);
    }

    /** Of six records, accepts 0 and 2, holds 1 and releases 3. */
    private void consumePartly(Map<String, String> options, FileIo... disks) throws Exception {
        startCluster("original", disks);
        topic = new TieredTopic(brokers, store, "jobs").create(options);
        call(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: 'workers' changes {name: 'share.record.lock.duration.ms' value: '60000'}");
        produce(6, 1);
        delivered = receive(4);
        assertEquals("", acknowledge(delivered.get(0), "ACCEPT"));
        assertEquals("", acknowledge(delivered.get(3), "RELEASE delay_ms: 0"));
        assertEquals("", acknowledge(delivered.get(2), "ACCEPT"));
    }

    private void deleteShareEntries() {
        produce(2, TieredTopic.RECORD_BYTES);
        topic.awaitLocalStart(7);
    }

    private void assertContinues() {
        eventually(() -> assertEquals(2, counts().getAccepted()));
        assertEquals(List.of("3#2", "4#1", "5#1"), names(receive(3)));
        eventually(() -> assertEquals("", acknowledge(delivered.get(1), "ACCEPT")));
        assertFalse(reportsLoss());
    }

    private void produce(int count, int valueBytes) {
        for (int i = 0; i < count; i++) {
            String write = "writes {target {topic: 'jobs'} records {records {key: '%d' value: '%s'}}}"
                    .formatted(produced++, "x".repeat(valueBytes));
            eventually(() -> assertTrue(call(ProduceServiceGrpc.getProduceMethod(), write)
                    .getResults(0)
                    .hasAppended()));
        }
    }

    private List<Delivery> receive(int count) {
        List<Delivery> deliveries = new ArrayList<>();
        eventually(() -> {
            deliveries.addAll(call(
                            QueueServiceGrpc.getReceiveMethod(),
                            QUEUE + "start: QUEUE_START_EARLIEST wait_ms: 500 max_records: "
                                    + (count - deliveries.size()))
                    .getDeliveriesList());
            assertEquals(count, deliveries.size());
        });
        return deliveries;
    }

    /** Offsets and delivery counts. */
    private static List<String> names(List<Delivery> deliveries) {
        return deliveries.stream()
                .map(one -> one.getRecord().getOffset() + "#" + one.getDeliveryCount())
                .sorted()
                .toList();
    }

    /** Returns the reason of the error, if any. */
    private String acknowledge(Delivery delivery, String type) {
        String request = "group: 'workers' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_%s}"
                .formatted(delivery.getReceipt(), type);
        return call(QueueServiceGrpc.getAcknowledgeMethod(), request)
                .getResults(0)
                .getError()
                .getReason();
    }

    private QueueCounts counts() {
        return call(QueueServiceGrpc.getDescribeQueueMethod(), QUEUE)
                .getQueues(0)
                .getCounts();
    }

    private static boolean hasQueueState(TieredTopic of) {
        return of.replica(1)
                .hasQueueState(System.nanoTime() + TimeUnit.SECONDS.toNanos(5))
                .join();
    }

    private boolean reportsLoss() {
        return admin.describeCluster().problems().toString().contains("has lost the state of its queues");
    }

    /** Returns the backup id of the newest job. */
    private String awaitJob() {
        return await().until(
                        () -> call(BackupServiceGrpc.getGetBackupStatusMethod(), "")
                                .getJobs(0),
                        job -> job.getState() == BackupJobState.BACKUP_JOB_STATE_COMPLETE)
                .getBackupId();
    }

    private void remove(int id, String... names) throws IOException {
        Path removed = Files.createTempDirectory(directory, "removed");
        for (String name : names) {
            Files.move(brokers.directory(id).resolve(name), removed.resolve(name));
        }
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, String text) {
        return TransactionCalls.retry(() -> ClientCalls.blockingUnaryCall(
                brokers.channel(1),
                method,
                CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
                AuthorizedCluster.request(method, text)));
    }
}
