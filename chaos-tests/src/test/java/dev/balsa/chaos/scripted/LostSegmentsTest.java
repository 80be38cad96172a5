package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Without the manifest, a lost segment looks to its own broker as if retention had deleted it. */
class LostSegmentsTest {
    private static final int RECORDS = 5;
    private static final int RECORD_BYTES = 600_000;
    private static final Duration UNTIL_STATE_IS_SAVED = Duration.ofMinutes(2);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .withObjectStore()
            .option("segment.bytes", "1MiB")
            .startAll();

    @BeforeEach
    void write() {
        cluster.via(1).createTopic("t", 1, 3);
        for (int i = 0; i < RECORDS; i++) {
            cluster.via(1).produce("t", 0, "x".repeat(RECORD_BYTES));
        }
        cluster.awaitHealthy();
    }

    @Test
    void replicaYieldsLeadershipAndHealthComparesItWithTheOthers() throws IOException {
        runWithoutTheIntactReplica();
        cluster.via(2).produce("t", 0, "without the intact replica");
        cluster.eventually(() -> assertEquals(1, cluster.via(2).startOffset("t", 0)));

        cluster.start(1);
        cluster.eventually(() -> assertEquals(1, cluster.via(1).leader("t", 0)));
        assertEquals(RECORDS + 1, cluster.via(1).values("t", 0).size());
        followAdvice(2, "broker 2 has lost the files with the oldest records of t-0");
        followAdvice(3, "broker 3 has lost the files with the oldest records of t-0");
        assertCompleteAt(3, RECORDS + 1);
    }

    @Test
    void queueDoesNotExpireTheRecordsThatOnlyItsLeaderLacks() throws IOException {
        TextCalls calls = TextCalls.of(cluster);
        String receive = "group: 'workers' topic: 't' start: QUEUE_START_EARLIEST max_records: 1 wait_ms: 500";
        Supplier<Long> nextOffset = () -> cluster.retry(() -> {
            var received = calls.call(QueueServiceGrpc.getReceiveMethod(), receive);
            assertEquals(1, received.getDeliveriesCount());
            return received.getDeliveries(0).getRecord().getOffset();
        });
        assertEquals(0, nextOffset.get());
        runWithoutTheIntactReplica();
        cluster.advance(Duration.ofSeconds(30));

        cluster.start(1);
        cluster.eventually(() -> assertEquals(1, cluster.via(1).leader("t", 0)));
        assertEquals(0, nextOffset.get());
    }

    @Test
    void replicaThatHasToWinTheElectionReportsNoLaterLogStart() throws IOException {
        TieredTopic topic = new TieredTopic(cluster, "t");
        topic.moveLeaderTo(1);
        cluster.advance(UNTIL_STATE_IS_SAVED);
        cluster.kill(3);
        cluster.via(1).produce("t", 0, "not on broker 3");
        cluster.kill(2);
        loseOldestSegment(1);
        cluster.delay(1, 3, Duration.ofMillis(100));
        cluster.broker(3).launch();

        boolean hasLed = false;
        FetchedPartition fetched;
        do {
            assertTrue(cluster.elapsed().toMinutes() < 5, "The partition stays unavailable");
            cluster.advance(Duration.ofMillis(10));
            hasLed |= topic.replica(1).view().leads();
            fetched = hasLed ? fetchFirstRecord() : FetchedPartition.getDefaultInstance();
            assertNotEquals("OFFSET_OUT_OF_RANGE", fetched.getError().getReason());
        } while (!fetched.hasData());
    }

    private FetchedPartition fetchFirstRecord() {
        return TextCalls.of(cluster)
                .send(FetchServiceGrpc.getFetchMethod(), "partitions {target {topic: 't'} max_bytes: 1}")
                .getPartitions(0);
    }

    @Test
    void firstUploadDoesNotSpreadTheLoss() throws IOException {
        runWithoutTheIntactReplica();
        TieredTopic topic = new TieredTopic(cluster, "t");
        cluster.eventually(() -> topic.alter(Map.of("remote.storage.enable", "true", "local.retention.bytes", "1")));
        cluster.advance(Duration.ofSeconds(30));

        cluster.start(1);
        topic.awaitLocalStart(RECORDS - 1);
        topic.awaitRecords(0, RECORDS);
    }

    @Test
    void resetAndNewQueueWaitForALeaderThatHasAllRecords() throws IOException {
        runWithoutTheIntactReplica();
        var calls = new TextCalls(cluster, 2);
        String group = "group: 'g' topics: 't' earliest: true";
        String queue = "group: 'q' topic: 't' start: QUEUE_START_EARLIEST max_records: 1 wait_ms: 500";
        cluster.advance(Duration.ofSeconds(10));

        assertEquals(Set.of("NO_LEADER"), calls.errors(OffsetServiceGrpc.getResetOffsetsMethod(), group));
        assertEquals(Set.of("NO_LEADER"), calls.errors(QueueServiceGrpc.getReceiveMethod(), queue));

        cluster.start(1);
        cluster.await(
                "the intact replica leads",
                () -> new TieredTopic(cluster, "t").replica(1).view().leads());
        assertEquals(
                0,
                calls.untilAccepted(OffsetServiceGrpc.getResetOffsetsMethod(), group)
                        .getOffsets(0)
                        .getNewOffset());
        assertEquals(0, cluster.retry(() -> {
            var received = calls.call(QueueServiceGrpc.getReceiveMethod(), queue);
            assertEquals(1, received.getDeliveriesCount());
            return received.getDeliveries(0).getRecord().getOffset();
        }));
    }

    @Test
    void backupWaitsForALeaderThatHasAllRecords() throws IOException {
        runWithoutTheIntactReplica();
        BackupCalls backups = new BackupCalls(cluster);
        BackupJob job = backups.create("");
        cluster.advance(Duration.ofSeconds(10));

        cluster.start(1);
        long sizeBytes = backups.finish(job).getSizeBytes();
        assertTrue(sizeBytes > (long) RECORDS * RECORD_BYTES, "The backup has " + sizeBytes + " bytes");
    }

    @Test
    void backupNamesTheRemedyIfNoReplicaHasTheRecords() throws IOException {
        runWithoutTheIntactReplica();
        BackupCalls backups = new BackupCalls(cluster);
        BackupJob job =
                backups.await(backups.create(""), stuck -> stuck.getError().contains("delete-records --before 1`"));

        new TieredTopic(cluster, "t").deleteBefore(1);
        backups.complete(job);
    }

    @Test
    void healthReportsALossOnAllReplicasUntilTheRecordsAreGivenUp() throws IOException {
        runWithoutTheIntactReplica();
        cluster.start(1);
        cluster.advance(UNTIL_STATE_IS_SAVED);
        loseOldestSegment(1);
        cluster.eventually(() -> {
            String problems = cluster.via(1).health().getProblemsList().toString();
            assertTrue(problems.contains("no replica in sync has the files"), problems);
        });

        new TieredTopic(cluster, "t").deleteBefore(1);
        cluster.awaitHealthy();
    }

    @Test
    void transferToTheIncompleteReplicaFailsWithoutAnElection() throws IOException {
        cluster.via(1).transferLeadership("t", 0, 1);
        cluster.advance(UNTIL_STATE_IS_SAVED);
        loseOldestSegment(3);
        cluster.advance(Duration.ofSeconds(3));
        int term = new TieredTopic(cluster, "t").replica(1).view().term();

        TextCalls calls = TextCalls.of(cluster);
        StatusRuntimeException failure = assertThrows(
                StatusRuntimeException.class,
                () -> calls.send(
                        PartitionServiceGrpc.getTransferLeadershipMethod(), "target {topic: 't'} to_broker: 3"));
        assertTrue(failure.getMessage().contains("broker 3 cannot lead"), failure::getMessage);
        cluster.advance(Duration.ofSeconds(3));
        assertEquals(term, new TieredTopic(cluster, "t").replica(1).view().term());
    }

    @Test
    void deletionOfTheLostRecordsReachesTheIntactReplica() throws IOException {
        runWithoutTheIntactReplica();
        TieredTopic topic = new TieredTopic(cluster, "t");
        topic.deleteBefore(1);

        cluster.start(1);
        cluster.awaitHealthy();
        topic.moveLeaderTo(1);
        topic.awaitRecords(1, RECORDS);
    }

    @Test
    void replicaThatHasNotSavedItsStateIsRebuilt() throws IOException {
        cluster.broker(3).expectHalts();
        loseOldestSegment(3);

        assertCompleteAt(3, RECORDS);
    }

    /** Leaves brokers 2 and 3 running without the first record, which only broker 1 still has. */
    private void runWithoutTheIntactReplica() throws IOException {
        cluster.advance(UNTIL_STATE_IS_SAVED);
        cluster.kill(1);
        loseOldestSegment(2);
        loseOldestSegment(3);
    }

    private void loseOldestSegment(int id) throws IOException {
        cluster.stop(id);
        ScriptedBroker broker = cluster.broker(id);
        String oldest = broker.segments("t-0").getFirst();
        for (String name : List.of(oldest, oldest.replace(".log", ".idx"), "manifest")) {
            broker.disk().delete(broker.path("topics/t-0/" + name));
        }
        cluster.start(id);
    }

    private void followAdvice(int id, String cause) {
        cluster.eventually(() -> {
            String problems = cluster.via(1).health().getProblemsList().toString();
            assertTrue(
                    problems.contains(cause) && problems.contains("start it with an empty data directory"), problems);
        });

        cluster.kill(id);
        new RecoverySteps(cluster).replace(id);
        cluster.await(
                "the replica is back",
                () -> cluster.via(id).replicas("t").size() == 1
                        && cluster.via(id).health().getUnderReplicatedCount() == 0);
    }

    private void assertCompleteAt(int id, int records) {
        cluster.awaitHealthy();
        cluster.via(1).transferLeadership("t", 0, id);
        assertEquals(records, cluster.via(id).values("t", 0).size());
    }
}
