package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Brokers that respond to each other steadily but late, as on a busy machine, keep their leaders and their readers. */
class LateResponsesTest {
    private static final List<Integer> BROKERS = List.of(1, 2, 3);
    private static final int WIDE = 32;

    /** A round trip takes a second. */
    private static final Duration ONE_ROUND = Duration.ofMillis(1_500);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .startAll();
    private final TextCalls calls = TextCalls.of(cluster);
    private int elections;

    @AfterEach
    void leadersStay() {
        assertEquals(elections, cluster.elections());
    }

    @Test
    void leaderServesReadsAlthoughEachLeaseEndsBeforeItIsGranted() {
        createTopic(1);
        loseLeases();

        FetchedPartition fetched = cluster.via(1).fetch("t", 0, 0);
        assertEquals(1, fetched.getData().getRecords().getRecordsCount(), fetched::toString);
        assertEquals(0, cluster.via(1).startOffset("t", 0));
        assertEquals(1, cluster.via(1).endOffset("t", 0));
        assertEquals(
                0,
                cluster.via(1)
                        .listOffset("t", 0, ListOffsetsPartition.newBuilder().setTimestampMs(0)));
    }

    @Test
    void wideFetchTakesOneRoundTrip() {
        createTopic(WIDE);
        loseLeases();

        assertEquals(WIDE, records(within(ONE_ROUND, fetch(0, ""))));
        assertEquals(WIDE, records(within(ONE_ROUND, fetch(0, "consistency: FETCH_CONSISTENCY_LINEARIZABLE"))));
    }

    @Test
    void longPollIsNotConfirmedAgainWhenItWakesUp() {
        createTopic(WIDE);
        loseLeases();
        Future<FetchResponse> poll = fetch(1, "max_wait_ms: 20000");
        cluster.advance(ONE_ROUND);

        cluster.via(1).produce("t", WIDE - 1, "b");

        assertEquals(1, records(within(Duration.ofMillis(100), poll)));
    }

    @Test
    void wideLookupByTimeTakesOneRoundTrip() {
        createTopic(WIDE);
        loseLeases();

        for (String query : List.of("timestamp_ms: 0", "max_timestamp: true")) {
            var lookup = calls.start(FetchServiceGrpc.getListOffsetsMethod(), partitions(query));
            assertEquals(WIDE, within(ONE_ROUND, lookup).getOffsetsCount());
        }
    }

    @Test
    void recordsCanBeDeleted() {
        createTopic(1);
        loseLeases();

        assertEquals(
                Set.of(),
                calls.errors(PartitionServiceGrpc.getDeleteRecordsMethod(), "target {topic: 't'} before_offset: 1"));
        assertEquals(1, cluster.via(1).startOffset("t", 0));
    }

    @Test
    void deadMemberLosesItsPartitions() {
        createTopic(1);
        cluster.via(1).commit("g", "t", 0, 0);
        loseLeases();
        String join = "subscription {topics: 't'} heartbeat_interval_ms: 1000 session_timeout_ms: ";
        assertEquals(1, heartbeat("dead", join + 6_000).getAssignment().getTopicsCount());

        GroupHeartbeatResponse alive = heartbeat("alive", join + 30_000);
        Duration deadline = cluster.elapsed().plusSeconds(15);
        while (alive.getAssignment().getTopicsCount() == 0) {
            assertTrue(cluster.elapsed().compareTo(deadline) < 0, "the dead member still has the partition");
            cluster.advance(Duration.ofSeconds(1));
            alive = heartbeat("alive", "member_epoch: " + alive.getMemberEpoch());
        }
    }

    @Test
    void queueDeliversRecords() {
        createTopic(1);
        var _ = calls.call(QueueServiceGrpc.getCreateQueueMethod(), "group: 'q' topic: 't'");
        loseLeases();
        cluster.via(1).produce("t", 0, "b");

        var received = calls.start(QueueServiceGrpc.getReceiveMethod(), "group: 'q' topic: 't' wait_ms: 20000");

        assertTrue(within(Duration.ofSeconds(10), received).getDeliveriesCount() > 0);
    }

    /** Broker 1 leads all partitions, and each has one record. */
    private void createTopic(int partitions) {
        var _ = calls.call(
                TopicServiceGrpc.getCreateTopicMethod(),
                "name: 't' " + "assignments {replicas: [1, 2, 3]} ".repeat(partitions));
        cluster.awaitHealthy();
        IntStream.range(0, partitions).forEach(partition -> cluster.via(1).produce("t", partition, "a"));
    }

    private void loseLeases() {
        cluster.awaitHealthy();
        elections = cluster.elections();
        // In steps, since a sudden delay of a second is silence.
        for (int step = 0; step < 5; step++) {
            BROKERS.forEach(from -> BROKERS.forEach(to -> cluster.delay(from, to, Duration.ofMillis(100))));
            cluster.advance(Duration.ofSeconds(2));
        }
        assertFalse(
                cluster.broker(1).replica("t-0").mayServeReads(cluster.elapsed().toNanos()),
                "the leader still has a lease");
    }

    private GroupHeartbeatResponse heartbeat(String member, String fields) {
        return calls.call(
                GroupServiceGrpc.getGroupHeartbeatMethod(), "group: 'g' member_id: '" + member + "' " + fields);
    }

    private Future<FetchResponse> fetch(long offset, String fields) {
        return calls.start(
                FetchServiceGrpc.getFetchMethod(), partitions("max_bytes: 1048576 offset: " + offset) + fields);
    }

    private static String partitions(String fields) {
        return IntStream.range(0, WIDE)
                .mapToObj(index -> "partitions {target {topic: 't' partition: %d} %s} ".formatted(index, fields))
                .collect(Collectors.joining());
    }

    private <R> R within(Duration limit, Future<R> call) {
        cluster.advance(limit);
        assertTrue(call.isDone(), "no response within " + limit);
        assertEquals(Set.of(), calls.errors(call));
        return call.resultNow();
    }

    private static int records(FetchResponse response) {
        return response.getPartitionsList().stream()
                .mapToInt(partition -> partition.getData().getRecords().getRecordsCount())
                .sum();
    }
}
