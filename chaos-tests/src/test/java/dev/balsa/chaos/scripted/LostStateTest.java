package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replica loses its saved state after the first segment is gone. Only that state knew of one producer's batch, and of
 * one record that a queue has accepted.
 */
class LostStateTest {
    private static final String QUEUE = "group: 'workers' topic: 'jobs' ";
    private static final Map<String, String> PLAIN = Map.of("remote.storage.enable", "false");
    private static final Map<String, String> TIERED = Map.of("local.retention.bytes", "0");
    private static final Duration MANY_SURVEYS = Duration.ofSeconds(40);

    private ScriptedCluster cluster;
    private TieredTopic topic;
    private long producerId;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaIsRebuilt(boolean isTiered) throws IOException {
        start(3, isTiered ? TIERED : PLAIN);
        cluster.kill(1);
        loseState(1);
        cluster.start(1);

        assertCompleteAt(1);
        topic.awaitRecords(isTiered ? 0 : 2, 3);
    }

    /** The leader's snapshot completes the state, so the replica keeps running with what it concluded at its start. */
    @Test
    void replicaThatHasAlsoLostItsCompactedRecordsServesThemOnceTheyAreCopied() throws IOException {
        cluster = new ScriptedCluster(3, 3).startAll();
        topic = new TieredTopic(cluster, "jobs")
                .create(Map.of(
                        "remote.storage.enable", "false",
                        "cleanup.policy", "compact",
                        "max.compaction.lag.ms", "1000"));
        compactLargeRecords(0, 3);
        cluster.kill(1);
        loseState(1);
        cluster.broker(1).disk().delete(cluster.broker(1).path("topics/jobs-0/compacted"));
        compactLargeRecords(3, 8);
        cluster.start(1);

        cluster.awaitHealthy();
        cluster.eventually(() -> {
            topic.moveLeaderTo(1);
            assertEquals(1, topic.leader());
        });
        topic.awaitRecords(0, 8);
    }

    /** Appends records with distinct keys, and waits until every running broker has deleted the first one's segment. */
    private void compactLargeRecords(int fromOffset, int toOffset) {
        for (int offset = fromOffset; offset < toOffset; offset++) {
            String write = "writes {target {topic: 'jobs'} records {records {key: '%d' value: '%s'}}}"
                    .formatted(offset, "x".repeat(TieredTopic.RECORD_BYTES));
            cluster.eventually(() -> assertTrue(TextCalls.of(cluster)
                    .send(ProduceServiceGrpc.getProduceMethod(), write)
                    .getResults(0)
                    .hasAppended()));
        }
        String later = "%020d.log".formatted(fromOffset + 2);
        cluster.eventually(() -> cluster.running()
                .forEach(id -> assertTrue(
                        topic.files(id).getFirst().getFileName().toString().compareTo(later) >= 0)));
    }

    @Test
    void twoOfThreeAreRebuiltInTurnOnceTheThirdIsBack() throws IOException {
        start(3, PLAIN);
        cluster.kill(1, 2, 3);
        loseState(1, 2);
        cluster.start(1, 2);
        List<GroupLog> logs = List.of(log(1), log(2));
        cluster.advance(MANY_SURVEYS);

        cluster.via(1).produce("jobs", 0, "the partition is available");
        assertEquals(1, describe().getUnavailablePartitions());
        assertTrue(problems().contains("broker 2 has lost the saved state of jobs-0"), this::problems);
        assertEquals(logs, List.of(log(1), log(2)));

        cluster.start(3);
        assertCompleteAt(1);
        assertCompleteAt(2);
    }

    @ParameterizedTest
    @CsvSource({"1, 500", "1, 700", "1, 900", "2, 500", "2, 900"})
    void replicasAreRebuiltUnderSteadyWritesAlthoughTheThirdIsDistant(int incomplete, int roundTripMs)
            throws IOException {
        start(3, PLAIN);
        cluster.kill(1, 2, 3);
        loseState(IntStream.rangeClosed(1, incomplete).toArray());
        cluster.start(1, 2);
        var _ = cluster.flood("jobs", 1, 50, 10);
        cluster.advance(Duration.ofSeconds(15));
        assertTrue(problems().contains("broker 1 has lost the saved state"), this::problems);

        List.of(1, 2).forEach(peer -> cluster.delay(3, peer, Duration.ofMillis(roundTripMs)));
        cluster.broker(3).launch();

        cluster.awaitHealthy();
    }

    @Test
    void replicaThatHasToWinTheElectionAcceptsNoDuplicate() throws IOException {
        start(3, PLAIN);
        leaveOnlyBroker1Electable(() -> cluster.via(1).produce("jobs", 0, "not on broker 3"));

        boolean hasLed = false;
        PartitionWriteResult result;
        do {
            assertTrue(cluster.elapsed().toMinutes() < 3, "The partition stays unavailable");
            cluster.advance(Duration.ofMillis(10));
            hasLed |= topic.replica(1).view().leads();
            result = hasLed ? sendFirstBatch() : PartitionWriteResult.getDefaultInstance();
        } while (!result.hasAppended());
        assertTrue(result.getAppended().getDuplicate(), result::toString);

        // Without broker 2, the group cannot spare the replica.
        GroupLog log = log(1);
        cluster.advance(MANY_SURVEYS);
        assertSame(log, log(1));
        cluster.start(2);
        assertCompleteAt(1);
    }

    @Test
    void copyOfAnIncompleteStateIsRebuiltToo() throws IOException {
        start(3, PLAIN);
        cluster.broker(3).expectHalts();
        leaveOnlyBroker1Electable(() -> {
            topic.fillTo(6);
            topic.deleteBefore(5);
            topic.awaitLocalStart(5);
        });

        cluster.via(1).produce("jobs", 0, "needs broker 3, which needs a snapshot");
        cluster.eventually(() -> assertTrue(problems().contains("broker 3 has lost the saved state"), this::problems));
        cluster.start(2);
        assertCompleteAt(3);
        assertCompleteAt(1);
    }

    @Test
    void laggingReplicaGetsNoIncompleteStateWhileAnotherVoterCanLead() throws IOException {
        start(3, PLAIN);
        topic.moveLeaderTo(1);
        cluster.kill(2);
        topic.fillTo(6);
        topic.deleteBefore(5);
        topic.awaitLocalStart(5);
        cluster.kill(1);
        loseState(1);

        cluster.broker(3).freeze();
        cluster.broker(1).launch();
        cluster.broker(2).launch();
        cluster.eventually(() -> assertEquals(1, cluster.via(1).replicas("jobs").size()));
        cluster.await("broker 1 leads", () -> topic.replica(1).view().leads());
        cluster.advance(Duration.ofMillis(500));
        cluster.broker(3).thaw();

        // A halt of broker 2, for a rebuild, would fail the scenario.
        assertCompleteAt(1);
        assertCompleteAt(2);
    }

    @Test
    void oneOfTwoReplicasIsReportedUntilItIsReassigned() throws IOException {
        start(2, PLAIN);
        cluster.kill(1);
        loseState(1);
        cluster.start(1);
        GroupLog log = log(1);
        cluster.advance(MANY_SURVEYS);

        assertSame(log, log(1));
        assertEquals(2, topic.leader());
        assertTrue(problems().contains("reassign the partition away from this broker and back"), this::problems);

        cluster.via(1).reassign("jobs", 0, List.of(2));
        cluster.await("the replica is deleted", () -> !cluster.broker(1).hasFile("topics/jobs-0"));
        cluster.via(1).reassign("jobs", 0, List.of(1, 2));
        assertCompleteAt(1);
        assertNotSame(log, log(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void lossOnAllReplicasIsAcceptedWithAWarning(int replicas) throws IOException {
        start(replicas, PLAIN);
        int[] all = cluster.running().stream().mapToInt(id -> id).toArray();
        cluster.kill(all);
        loseState(all);
        cluster.start(all);
        GroupLog log = log(1);

        cluster.eventually(() -> {
            String warnings = cluster.via(1).health().getWarningsList().toString();
            assertTrue(warnings.contains("every replica of jobs-0 has lost its saved state"), warnings);
        });
        cluster.awaitHealthy();
        cluster.advance(MANY_SURVEYS);
        assertSame(log, log(1));
        assertEquals(0, describe().getUnavailablePartitions());
        cluster.via(1).produce("jobs", 0, "after");

        cluster.stop(1);
        cluster.start(1);
        assertFalse(topic.replica(1).stateLoss().isPending());
        assertTrue(topic.replica(1).stateLoss().isAccepted());
    }

    private void start(int brokers, Map<String, String> options) {
        cluster = new ScriptedCluster(brokers, brokers).withObjectStore().startAll();
        topic = new TieredTopic(cluster, "jobs").create(options);
        producerId = cluster.via(1).newProducerId();
        cluster.eventually(() -> assertTrue(sendFirstBatch().hasAppended()));
        TextCalls calls = TextCalls.of(cluster);
        String receipt = cluster.retry(() -> {
            var received =
                    calls.call(QueueServiceGrpc.getReceiveMethod(), QUEUE + "start: QUEUE_START_EARLIEST wait_ms: 500");
            assertEquals(1, received.getDeliveriesCount());
            return received.getDeliveries(0).getReceipt();
        });
        var _ = calls.untilAccepted(
                QueueServiceGrpc.getAcknowledgeMethod(),
                "group: 'workers' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_ACCEPT}".formatted(receipt));
        topic.fillTo(3);
        if (options.equals(PLAIN)) {
            topic.deleteBefore(2);
        }
        topic.awaitLocalStart(2);
        cluster.awaitHealthy();
    }

    /** Leaves broker 1 running without its state, and broker 3 without the entries of this step. */
    private void leaveOnlyBroker1Electable(Runnable step) throws IOException {
        topic.moveLeaderTo(1);
        cluster.kill(3);
        step.run();
        cluster.kill(1, 2);
        loseState(1);
        cluster.start(1, 3);
    }

    private void loseState(int... ids) throws IOException {
        for (int id : ids) {
            ScriptedBroker broker = cluster.broker(id);
            broker.deleteState();
            for (String name : broker.disk().list(broker.path("snapshots"))) {
                broker.disk().delete(broker.path("snapshots/" + name));
            }
            broker.expectHalts();
        }
    }

    private void assertCompleteAt(int id) {
        cluster.awaitHealthy();
        cluster.eventually(() -> {
            topic.moveLeaderTo(id);
            assertEquals(id, topic.leader());
            assertEquals(0, describe().getUnavailablePartitions());
        });
        assertEquals(1, describe().getCounts().getAccepted());
        PartitionWriteResult again = sendFirstBatch();
        assertTrue(again.getAppended().getDuplicate(), again::toString);
    }

    private PartitionWriteResult sendFirstBatch() {
        String write = "writes {target {topic: 'jobs'} records {records {value: 'first'}} producer {producer_id: %d}}";
        return TextCalls.of(cluster)
                .send(ProduceServiceGrpc.getProduceMethod(), write.formatted(producerId))
                .getResults(0);
    }

    private Queue describe() {
        return TextCalls.of(cluster)
                .call(QueueServiceGrpc.getDescribeQueueMethod(), QUEUE)
                .getQueues(0);
    }

    private GroupLog log(int id) {
        return cluster.broker(id).replica("jobs-0").log();
    }

    private String problems() {
        return cluster.via(1).health().getProblemsList().toString();
    }
}
