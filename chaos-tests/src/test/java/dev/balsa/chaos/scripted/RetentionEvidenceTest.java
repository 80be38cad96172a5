package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A wrong clock or outdated topic options on one broker remove no records and do not stop expiry. */
class RetentionEvidenceTest {
    private static final Duration YEAR = Duration.ofDays(365);

    private ScriptedCluster cluster;

    private void start(int size) {
        cluster = new ScriptedCluster(size, size)
                .option("log.retention.check.interval.ms", "100")
                .startAll();
    }

    @Test
    void leaderWithAWrongClockNeitherDeletesNorMisdatesRecords() {
        start(3);
        create("kept", 2, Map.of("message.timestamp.type", "LogAppendTime"));
        long epochMs = produceAndInferEpoch(2, "before");

        restartWithClockError(YEAR);
        cluster.via(1).transferLeadership("kept", 0, 1);
        assertEquals(epochMs, produceAndInferEpoch(1, "ahead"), 1_000);
        cluster.await("the skew is reported", () -> has(cluster.via(2).health().getProblemsList(), "CLOCK_SKEW", 1));
        awaitRetention(1, "short-while-ahead");

        cluster.broker(1).setClockError(YEAR.negated());
        assertEquals(epochMs, produceAndInferEpoch(1, "behind"), 1_000);
        awaitRetention(1, "short-while-behind");

        cluster.broker(1).setClockError(Duration.ZERO);
        cluster.awaitHealthy();
        assertEquals(List.of("before", "ahead", "behind"), cluster.via(1).values("kept", 0));
    }

    @Test
    void survivorOfARecoveryDoesNotTrustItsOwnClockOnceThePeersAreReplaced() {
        start(3);
        create("kept", 1, Map.of("retention.ms", "300000", "segment.bytes", "1MiB"));
        cluster.await("a segment is closed", () -> {
            cluster.via(1).produce("kept", 0, "x".repeat(600_000));
            return cluster.broker(1).segments("kept-0").size() > 2;
        });
        cluster.kill(2, 3);
        cluster.via(1).recover(2, 3);
        new RecoverySteps(cluster).replace(2, 3);
        cluster.awaitHealthy();

        cluster.kill(1, 2, 3);
        // A single node would take this error for downtime.
        cluster.broker(1).setClockError(Duration.ofMinutes(9));
        cluster.broker(1).launch();
        cluster.advance(Duration.ofSeconds(30));
        cluster.start(2);
        cluster.advance(Duration.ofSeconds(15));
        assertEquals(0, cluster.via(1).startOffset("kept", 0));
    }

    @Test
    void singleBrokerRecoversFromAClockThatWasAheadAtBoot() {
        start(1);
        create("kept", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        long epochMs = produceAndInferEpoch(1, "before");
        // A node first saves the time after a second. The next test covers a node that has no saved time.
        cluster.advance(Duration.ofSeconds(2));

        restartWithClockError(YEAR);
        cluster.via(1).produce("kept", 0, "ahead");
        cluster.await("the jump is reported", () -> has(cluster.via(1).health().getWarningsList(), "CLOCK_JUMP", -1));
        awaitRetention(1, "short-while-ahead");

        restartWithClockError(Duration.ZERO);
        assertEquals(epochMs, produceAndInferEpoch(1, "after"), 1_000);
        assertEquals(List.of("before", "ahead", "after"), cluster.via(1).values("kept", 0));

        cluster.via(1).alterTopic("kept", "retention.ms", "1000");
        cluster.eventually(() -> assertEquals(3, cluster.via(1).startOffset("kept", 0)));
    }

    @Test
    void singleBrokerWithoutASavedTimeDoubtsAClockThatIsAhead() {
        start(1);
        create("kept", 1, Map.of("segment.bytes", "1MiB"));
        cluster.await("a segment is closed", () -> {
            cluster.via(1).produce("kept", 0, "x".repeat(600_000));
            return cluster.broker(1).segments("kept-0").size() > 2;
        });
        cluster.kill(1);
        cluster.broker(1).deleteState();

        restartWithClockError(YEAR);
        awaitRetention(1, "short-while-ahead");

        assertEquals(0, cluster.via(1).startOffset("kept", 0));
        assertTrue(has(cluster.via(1).health().getWarningsList(), "CLOCK_JUMP", -1));
    }

    @Test
    void singleBrokerWithoutASavedTimeTrustsItsClockAfterTheGracePeriod() {
        start(1);
        cluster.advance(Duration.ofSeconds(30));
        cluster.kill(1);
        cluster.broker(1).deleteState();
        cluster.option("clock.jump.grace.ms", "15000").start(1);
        cluster.await("the doubt is reported", () -> has(cluster.via(1).health().getWarningsList(), "CLOCK_JUMP", -1));

        cluster.advance(Duration.ofSeconds(16));

        assertEquals(List.of(), cluster.via(1).health().getWarningsList());
    }

    @Test
    void leaderThatMissedAChangeOfOptionsRemovesNothing() {
        start(3);
        int controller = cluster.via(1).health().getControllerId();
        int leader = controller % 3 + 1;
        create("sized", leader, Map.of("segment.bytes", "1MiB", "retention.bytes", "1MiB"));
        create("keyed", leader, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1000"));
        cluster.cutMetadata(leader);
        cluster.via(controller).alterTopic("sized", "retention.bytes", "-1");
        cluster.via(controller).alterTopic("keyed", "cleanup.policy", "delete");

        for (int i = 0; i < 8; i++) {
            cluster.via(leader).produce("sized", 0, "x".repeat(300_000));
            produceWithKey(leader, "keyed");
        }
        cluster.await(
                "the pause is reported",
                () -> has(cluster.via(leader).health().getWarningsList(), "RETENTION_PAUSED", leader));
        assertTrue(cluster.broker(leader).image().version()
                < cluster.broker(controller).image().version());
        cluster.heal();
        awaitRetention(leader, "short");

        cluster.assertReached(RareBranch.REMOVAL_ABANDONED);
        assertEquals(8, cluster.via(leader).values("sized", 0).size());
        assertEquals(8, cluster.via(leader).values("keyed", 0).size());
    }

    private void create(String topic, int leader, Map<String, String> options) {
        cluster.via(1).createTopic(topic, 1, cluster.running().size(), options);
        cluster.via(leader).transferLeadership(topic, 0, leader);
    }

    private void restartWithClockError(Duration error) {
        cluster.kill(1);
        cluster.broker(1).setClockError(error);
        cluster.start(1);
    }

    /** Returns when the simulation began according to the record's append time, which a wrong clock must not change. */
    private long produceAndInferEpoch(int via, String value) {
        return cluster.via(via).produce("kept", 0, value).getAppendTimeMs()
                - cluster.elapsed().toMillis();
    }

    /** Lets a record expire on a broker, which shows that its retention checks run. */
    private void awaitRetention(int leader, String topic) {
        create(topic, leader, Map.of("retention.ms", "1000"));
        cluster.via(leader).produce(topic, 0, "expires");
        cluster.await("the record has expired", () -> cluster.via(leader).startOffset(topic, 0) > 0);
    }

    private void produceWithKey(int via, String topic) {
        ByteString text = ByteString.copyFromUtf8("same");
        PartitionWriteResult result = ProduceServiceGrpc.newBlockingStub(
                        cluster.via(via).channel())
                .produce(ProduceRequest.newBuilder()
                        .addWrites(PartitionWrite.newBuilder()
                                .setTarget(partition(topic, 0))
                                .setRecords(RecordList.newBuilder()
                                        .addRecords(
                                                Record.newBuilder().setKey(text).setValue(text))))
                        .build())
                .getResults(0);
        assertTrue(result.hasAppended(), result::toString);
    }

    private static boolean has(List<ClusterProblem> problems, String kind, int brokerId) {
        return problems.stream().anyMatch(one -> one.getKind().equals(kind) && one.getBrokerId() == brokerId);
    }
}
