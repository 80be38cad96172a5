package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.backup.partition.PartitionCaptures;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueServiceGrpc;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows a partly consumed queue through everything that moves, rebuilds or restores a partition's state. */
class QueueDurabilityTest {
    private static final String QUEUE = "group: 'workers' topic: 'jobs' ";
    private static final String LOSS = "has lost the state of its queues";
    private static final Duration STATE_FLUSH_INTERVAL = Duration.ofSeconds(61);
    private static final Duration DISK_CHECKS = Duration.ofSeconds(1);
    private static final Map<String, String> PLAIN = Map.of("remote.storage.enable", "false");
    private static final Map<String, String> TIERED = Map.of("local.retention.bytes", "0");
    private static final Map<String, String> COMPACTED =
            Map.of("remote.storage.enable", "false", "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0");

    private ScriptedCluster cluster;
    private TieredTopic topic;
    private List<Delivery> delivered;
    private int produced;

    @Test
    void survivesAPowerFailureOfAllBrokers() {
        consumePartly(PLAIN, 3);
        // Frozen brokers sync nothing more, so all of them lose the writes of the same instant.
        cluster.running().forEach(id -> cluster.broker(id).freeze());
        for (int id : cluster.running()) {
            cluster.broker(id).cutPower();
            cluster.broker(id).deleteState();
        }
        cluster.start(1, 2, 3);
        assertContinues();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movesWithInstallSnapshot(boolean isTiered) {
        consumePartly(isTiered ? TIERED : COMPACTED, 1);
        deleteShareEntries();
        cluster.start(2);
        cluster.awaitHealthy();
        cluster.via(1).reassign("jobs", 0, List.of(2));
        assertEquals(2, topic.leader());
        cluster.await("the old replica is deleted", () -> !cluster.broker(1).hasFile("topics/jobs-0"));
        cluster.kill(2);
        cluster.start(2);
        assertContinues();
    }

    @Test
    void isRebuiltFromTheSnapshotFileOrReportedAsLost() throws IOException {
        consumePartly(COMPACTED, 1);
        deleteShareEntries();
        topic.restartWithoutState(1);
        assertContinues();

        topic.restartWithoutStateAndSnapshots(1);
        cluster.await("the loss is reported", this::reportsLoss);
        cluster.assertReached(RareBranch.PARTITION_STATE_LOST);
        // The loss is not forgotten once the incomplete state has been saved.
        cluster.advance(STATE_FLUSH_INTERVAL);
        cluster.kill(1);
        cluster.start(1);
        cluster.await("the loss is reported again", this::reportsLoss);

        assertEquals(
                1,
                call(QueueServiceGrpc.getDescribeQueueMethod(), QUEUE)
                        .getQueues(0)
                        .getUnavailablePartitions());
        BackupCalls backups = new BackupCalls(cluster);
        BackupJob job =
                backups.await(backups.create(""), stuck -> stuck.getError().contains(LOSS));
        call(QueueServiceGrpc.getDeleteQueueMethod(), QUEUE);
        cluster.await("the queue's state is deleted", () -> !hasQueueState(topic, 1));
        assertEquals(List.of("0#1"), names(receive(1)));
        cluster.await("no loss is reported", () -> !reportsLoss());
        backups.complete(job);
    }

    @Test
    void isReplayedFromTheMiddleIfTheEarlierRecordsAreDeleted() throws IOException {
        consumePartly(PLAIN, 1);
        produce(2, TieredTopic.RECORD_BYTES);
        produce(2, 1);
        topic.deleteBefore(7);
        topic.awaitLocalStart(7);
        List<Delivery> later = receive(2);
        assertEquals("", acknowledge(later.get(1), "ACCEPT"));
        topic.restartWithoutStateAndSnapshots(1);

        cluster.eventually(() -> assertEquals("", acknowledge(later.get(0), "RELEASE delay_ms: 0")));
        assertEquals(List.of("7#2", "9#1"), names(receive(2)));
        assertFalse(reportsLoss());
    }

    @Test
    void survivesAForcedRecovery() {
        consumePartly(PLAIN, 3);
        long index = topic.replica(topic.leader()).appliedIndex();
        cluster.eventually(() -> assertTrue(topic.replica(1).appliedIndex() >= index));
        cluster.kill(2, 3);
        cluster.via(1).recover(2, 3);
        assertContinues();
    }

    @Test
    void isNotRestartedByALeaderThatHasMissedItsDeletion() {
        consumePartly(PLAIN, 3);
        int controller = cluster.via(1).health().getControllerId();
        int stale = controller % 3 + 1;
        int informed = stale % 3 + 1;
        topic.moveLeaderTo(informed);
        cluster.cutMetadata(stale);
        var _ = new TextCalls(cluster, informed).call(QueueServiceGrpc.getDeleteQueueMethod(), QUEUE);
        cluster.await("the queue's state is deleted", () -> !hasQueueState(topic, informed));
        cluster.via(informed).transferLeadership("jobs", 0, stale);

        assertEquals(
                Set.of("NO_LEADER"),
                new TextCalls(cluster, stale).errors(QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 5000"));
        assertEquals(stale, cluster.via(informed).leader("jobs", 0));
        assertFalse(hasQueueState(topic, stale));

        cluster.heal();
        assertEquals(List.of("0#1"), names(receive(1)));
    }

    @Test
    void startsAndFailsOverWithoutTheControllerOnceItsLeaderKnowsOfIt() {
        cluster = new ScriptedCluster(4, 1).startAll();
        cluster.via(1).createTopic("jobs", 1, 3);
        cluster.via(1).reassign("jobs", 0, List.of(2, 3, 4));
        topic = new TieredTopic(cluster, "jobs");
        produce(2, 1);
        call(QueueServiceGrpc.getCreateQueueMethod(), QUEUE + "start: QUEUE_START_EARLIEST");
        cluster.advance(Duration.ofSeconds(1));
        cluster.kill(1);

        assertEquals("", acknowledge(receive(1).getFirst(), "ACCEPT"));
        int leader = topic.leader();
        cluster.stop(leader);
        assertEquals(List.of("1#1"), names(receive(1)));
    }

    @Test
    void drainsOnAFullDiskButLeavesTheReserve() throws IOException {
        consumePartly(PLAIN, 1);
        call(QueueServiceGrpc.getCreateQueueMethod(), "group: 'probe' topic: 'jobs'");
        ScriptedBroker broker = cluster.broker(1);
        cluster.advance(DISK_CHECKS);
        long reserveBytes = 128 << 10;
        assertEquals(reserveBytes, broker.disk().content(broker.path("balsa.reserve")).length);

        broker.disk().leaveFree(reserveBytes * 7 / 8);
        cluster.advance(DISK_CHECKS);
        assertEquals(
                "DISK_FULL",
                cluster.via(1).tryProduce("jobs", 0, "x").getError().getReason());
        assertEquals(List.of("3#2", "4#1"), names(receive(2)));

        broker.disk().leaveFree(reserveBytes * 5 / 8);
        cluster.advance(DISK_CHECKS);
        assertEquals(
                Set.of("DISK_FULL"),
                TextCalls.of(cluster)
                        .errors(QueueServiceGrpc.getResetQueueMethod(), "group: 'probe' topic: 'jobs' earliest: true"));
        assertEquals("DISK_FULL", acknowledge(delivered.get(1), "ACCEPT"));
        topic.deleteBefore(1);
        broker.freeDisk();
        cluster.eventually(() -> assertEquals("", acknowledge(delivered.get(1), "ACCEPT")));
    }

    @Test
    void isRestoredWithItsClusterButNotWithItsTopic() {
        consumePartly(PLAIN, 1);
        BackupCalls original = new BackupCalls(cluster);
        Backup backup = original.backUp();
        List<Delivery> later = receive(2);

        original.complete(original.restore(backup, "topic: 'jobs' new_name: 'copy'"));
        cluster.await("the copy has no queue state", () -> !hasQueueState(new TieredTopic(cluster, "copy"), 1));

        cluster = cluster.otherCluster(1).startAll();
        BackupCalls restored = new BackupCalls(cluster);
        restored.complete(restored.restore(backup, ""));
        assertNotEquals("", acknowledge(delivered.get(1), "ACCEPT"));
        assertEquals(List.of("1#2", "3#2", "4#1", "5#1"), names(receive(4)));
        later.forEach(delivery -> assertNotEquals("", acknowledge(delivery, "ACCEPT")));
        assertEquals(2, counts().getAccepted());
    }

    @ParameterizedTest
    @ValueSource(strings = {"retained", "tiered", "compacted"})
    void drainingNeitherOverflowsASegmentNorDeletesRecords(String kind) throws IOException {
        boolean isRetained = kind.equals("retained");
        consumePartly(isRetained ? PLAIN : kind.equals("tiered") ? TIERED : COMPACTED, 1);
        topic.alter(Map.of("retention.bytes", "1MiB"));
        produce(194, 1);
        cluster.eventually(() -> {
            rejectAllInAnotherGroup();
            assertEquals(
                    "%020d.log".formatted(202),
                    topic.files(1).getLast().getFileName().toString());
        });
        if (!isRetained) {
            topic.awaitLocalStart(202);
        }
        for (Path file : topic.files(1)) {
            assertTrue(cluster.broker(1).disk().content(file).length <= 1 << 20, file::toString);
        }
        produce(1, 1);
        topic.restartWithoutState(1);
        topic.awaitRecords(0, produced);
        assertContinues();
    }

    /** Distinct causes make large SHARE entries. */
    private void rejectAllInAnotherGroup() {
        String group = "group: 'at-" + cluster.elapsed().toNanos() + "' ";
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
    void aReplicaWithoutItsStateIsRebuilt() throws IOException {
        consumePartly(COMPACTED, 3);
        deleteShareEntries();
        cluster.broker(3).expectHalts();
        topic.restartWithoutStateAndSnapshots(3);

        cluster.awaitHealthy();
        topic.moveLeaderTo(3);
        assertContinues();
    }

    /** Of six records, accepts 0 and 2, holds 1 and releases 3. */
    private void consumePartly(Map<String, String> options, int brokers) {
        // One more broker is configured, which a scenario may add.
        cluster = new ScriptedCluster(brokers + 1, brokers).withObjectStore();
        cluster.start(IntStream.rangeClosed(1, brokers).toArray());
        cluster.awaitHealthy();
        topic = new TieredTopic(cluster, "jobs").create(options);
        TextCalls.of(cluster).setOption("GROUP", "workers", "share.record.lock.duration.ms", "60000");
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
        cluster.eventually(() -> assertEquals(2, counts().getAccepted()));
        assertEquals(List.of("3#2", "4#1", "5#1"), names(receive(3)));
        cluster.eventually(() -> assertEquals("", acknowledge(delivered.get(1), "ACCEPT")));
        assertFalse(reportsLoss());
    }

    private void produce(int count, int valueBytes) {
        for (int i = 0; i < count; i++) {
            String write = "writes {target {topic: 'jobs'} records {records {key: '%d' value: '%s'}}}"
                    .formatted(produced++, "x".repeat(valueBytes));
            TextCalls.of(cluster).untilAccepted(ProduceServiceGrpc.getProduceMethod(), write);
        }
    }

    private List<Delivery> receive(int count) {
        List<Delivery> deliveries = new ArrayList<>();
        cluster.eventually(() -> {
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

    private boolean hasQueueState(TieredTopic of, int id) {
        Future<Boolean> response = PartitionCaptures.hasQueueState(
                of.replica(id), cluster.elapsed().plusSeconds(5).toNanos());
        cluster.await("the replica responds", response::isDone);
        return response.resultNow();
    }

    private boolean reportsLoss() {
        return cluster.via(1).health().getProblemsList().toString().contains(LOSS);
    }

    private <R> R call(MethodDescriptor<?, R> method, String text) {
        return TextCalls.of(cluster).call(method, text);
    }
}
