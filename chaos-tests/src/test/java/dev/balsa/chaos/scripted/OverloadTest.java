package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.Flooder;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.raft.CampaignReason;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Overload slows the clients down and unseats no leader, but a broker that makes no progress is still replaced. */
class OverloadTest {
    private static final String TOPIC = "flood";
    private static final List<Integer> BROKERS = List.of(1, 2, 3);

    /** With so little CPU, few partitions and records cost as much as thousands, and the simulation stays short. */
    private static final int CPU_PERCENT = 2;

    private static final int PARTITIONS = 120;
    private static final int RECORDS_PER_SECOND = 3_000;

    private final ScriptedCluster cluster = ScriptedCluster.started(3);
    private int earlierElections;

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopic(TOPIC, PARTITIONS, 3);
        cluster.awaitHealthy();
        earlierElections = cluster.elections();
    }

    @Test
    @Tag("full")
    void floodChangesNoLeaderAndRemovesNoGroupMember() {
        var groups = GroupServiceGrpc.newBlockingStub(cluster.via(1).channel());
        GroupHeartbeatRequest.Builder heartbeat = GroupHeartbeatRequest.newBuilder()
                .setGroup("readers")
                .setMemberId(new UUID(1, 1).toString())
                .setSessionTimeoutMs(6_000)
                .setHeartbeatIntervalMs(1_000)
                .setSubscription(GroupSubscription.newBuilder().addTopics(TOPIC));
        long epoch =
                cluster.retry(() -> groups.groupHeartbeat(heartbeat.build())).getMemberEpoch();
        heartbeat.setMemberEpoch(epoch).clearSubscription();
        cluster.awaitHealthy();
        earlierElections = cluster.elections();

        Flooder flood = floodSlowBrokers();
        for (int i = 0; i < 30; i++) {
            advanceSeconds(1);
            assertEquals(
                    epoch,
                    cluster.retry(() -> groups.groupHeartbeat(heartbeat.build()))
                            .getMemberEpoch());
        }

        assertOverloaded(flood);
        assertEquals(0, elections());
        assertAllPartitionsAcknowledge(flood);
    }

    /** The busy broker may hand its leaderships over, but the others must not take them. */
    @Test
    @Tag("full")
    void brokersWithSpareCpuSuspectNoBusyLeader() {
        cluster.broker(3).limitCpu(CPU_PERCENT);
        for (int producers = 0; producers < 3; producers++) {
            cluster.flood(TOPIC, PARTITIONS, RECORDS_PER_SECOND, /* recordBytes= */ 100);
        }
        advanceSeconds(15);

        List<CampaignReason> reasons = BROKERS.stream()
                .flatMap(id -> IntStream.range(0, PARTITIONS)
                        .mapToObj(each ->
                                cluster.broker(id).replica(TOPIC + "-" + each).status()))
                .filter(status -> status.self().equals(status.leader()) && status.term() > 1)
                .map(status -> status.campaignReason())
                .filter(reason -> reason != CampaignReason.SLOW_BROKER && reason != CampaignReason.NEW_PARTITION)
                .toList();
        assertEquals(0, reasons.size(), () -> "elections for " + EnumSet.copyOf(reasons));
    }

    @Test
    void killElectsOnlyTheLostLeaders() {
        Flooder flood = floodSlowBrokers();
        advanceSeconds(5);
        earlierElections = cluster.elections();
        long lost = leaderships(3);

        cluster.kill(3);
        advanceSeconds(20);

        assertOverloaded(flood);
        assertElectionsReplace(lost);
        assertAllPartitionsAcknowledge(flood);
    }

    @Test
    @Tag("full")
    void returningBrokerCausesNoElection() {
        cluster.kill(3);
        advanceSeconds(5);
        Flooder flood = floodSlowBrokers();
        advanceSeconds(10);
        earlierElections = cluster.elections();

        cluster.start(3);
        advanceSeconds(20);
        assertOverloaded(flood);
        assertEquals(0, elections());
        cluster.stopFloods();
        cluster.awaitHealthy();

        assertEquals(0, elections());
    }

    @Test
    @Tag("full")
    void leadersStayIfAllBrokersPauseAlike() {
        Flooder flood = floodSlowBrokers();
        for (int pauseMs : List.of(400, 900, 2_000, 4_000)) {
            for (int i = 0; i < 8; i++) {
                cluster.advance(Duration.ofMillis(300));
                BROKERS.forEach(id -> cluster.broker(id).freeze());
                cluster.advance(Duration.ofMillis(pauseMs));
                BROKERS.forEach(id -> cluster.broker(id).thaw());
            }
        }
        advanceSeconds(5);

        assertEquals(0, elections());
        assertAllPartitionsAcknowledge(flood);
    }

    @Test
    @Tag("full")
    void leadersStayIfTheLinksAreSaturated() {
        BROKERS.forEach(from -> BROKERS.forEach(to -> cluster.limitRate(from, to, /* kilobitsPerSecond= */ 1_000)));
        Flooder flood = cluster.flood(TOPIC, PARTITIONS, /* recordsPerSecond= */ 2_000, /* recordBytes= */ 500);
        advanceSeconds(20);

        assertOverloaded(flood);
        assertEquals(0, elections());
        assertAllPartitionsAcknowledge(flood);
    }

    @Test
    void stuckEventLoopLosesItsLeaderships() {
        assertReplacedAfter(() -> cluster.broker(3).setLoopStuck(true));
    }

    @Test
    @Tag("full")
    void stalledDiskLosesItsLeaderships() {
        assertReplacedAfter(() -> cluster.broker(3).delaySyncs(Duration.ofHours(1)));
    }

    private void assertReplacedAfter(Runnable fault) {
        Flooder flood = floodSlowBrokers();
        advanceSeconds(5);
        earlierElections = cluster.elections();
        long lost = leaderships(3);

        fault.run();
        advanceSeconds(25);

        assertElectionsReplace(lost);
        assertEquals(0, leaderships(3));
        assertAllPartitionsAcknowledge(flood);
    }

    private Flooder floodSlowBrokers() {
        BROKERS.forEach(id -> cluster.broker(id).limitCpu(CPU_PERCENT));
        return cluster.flood(TOPIC, PARTITIONS, RECORDS_PER_SECOND, /* recordBytes= */ 100);
    }

    private void advanceSeconds(int seconds) {
        cluster.advance(Duration.ofSeconds(seconds));
    }

    private int elections() {
        return cluster.elections() - earlierElections;
    }

    private long leaderships(int broker) {
        return cluster.via(1).metadata().getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .filter(partition -> partition.getLeader().getLeaderId() == broker)
                .count();
    }

    private void assertElectionsReplace(long lost) {
        String outcome = elections() + " elections for " + lost + " lost leaderships";
        System.out.println(outcome);
        assertTrue(lost > 0 && elections() >= lost && elections() <= 1.2 * lost, outcome);
    }

    private static void assertOverloaded(Flooder flood) {
        String outcome = flood.acknowledged() + " of " + flood.offered() + " records were acknowledged";
        System.out.println(outcome);
        assertTrue(flood.acknowledged() < flood.offered() / 2, outcome);
    }

    private void assertAllPartitionsAcknowledge(Flooder flood) {
        long[] before =
                IntStream.range(0, PARTITIONS).mapToLong(flood::acknowledged).toArray();
        List<Integer> waiting = IntStream.range(0, PARTITIONS).boxed().toList();
        for (int seconds = 0; seconds < 10 && !waiting.isEmpty(); seconds++) {
            advanceSeconds(1);
            waiting = waiting.stream()
                    .filter(each -> flood.acknowledged(each) == before[each])
                    .toList();
        }
        assertEquals(List.of(), waiting, "partitions without an acknowledgement");
    }
}
