package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.PartitionMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leadership moves for slowness or balance only to a broker that is better off. */
class SlowBrokersTest {
    private static final int PARTITIONS = 6;
    private static final Duration SLOW_SYNC = Duration.ofMillis(520);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("auto.leader.rebalance.enable", "true")
            .option("leader.rebalance.delay.ms", "8000")
            .startAll();

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopic("t", PARTITIONS, 3);
        cluster.advance(Duration.ofSeconds(5));
        cluster.await("the leaders are balanced", () -> led(1) == 2 && led(2) == 2 && led(3) == 2);
    }

    @Test
    void oneSlowDiskLosesItsLeadershipsUntilItRecovers() {
        cluster.broker(3).delaySyncs(SLOW_SYNC);
        write(15);
        assertEquals(0, led(3));
        assertTrue(warnings().contains("BROKER_SLOW"));
        assertFalse(warnings().contains("CLUSTER_OVERLOADED"));
        cluster.broker(3).delaySyncs(Duration.ZERO);
        cluster.await("the leaderships return", () -> led(3) == 2);
        assertEquals(Set.of(), warnings());
    }

    @Test
    @Tag("full")
    void oneStallingBrokerLosesItsLeaderships() {
        stall(25, List.of(3));
        assertEquals(0, led(3));
        assertTrue(warnings().contains("BROKER_SLOW"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void slowDisksOfAMajorityMoveNothing(int slow) {
        List<Integer> before = terms();
        for (int id = 1; id <= slow; id++) {
            cluster.broker(id).delaySyncs(SLOW_SYNC);
            write(1);
        }
        write(15);
        assertOverloaded();
        for (int id = 1; id <= slow; id++) {
            cluster.broker(id).delaySyncs(Duration.ZERO);
            write(4);
        }
        cluster.await("the overload ends", () -> warnings().isEmpty());
        assertEquals(before, terms());
    }

    @Test
    void twoStallingSurvivorsKeepTheirLeaderships() {
        killThirdBroker();
        List<Integer> before = terms();
        stall(5, List.of(1));
        stall(25, List.of(1, 2));
        assertOverloaded();
        stall(5, List.of(2));
        cluster.await("the overload ends", () -> warnings().isEmpty());
        assertEquals(before, terms());
    }

    @Test
    @Tag("full")
    void balancingWaitsForTheEndOfAnOverload() {
        killThirdBroker();
        cluster.start(3);
        cluster.awaitHealthy();
        List<Integer> before = terms();
        stall(25, List.of(1, 2, 3));
        assertOverloaded();
        assertEquals(before, terms());
        cluster.await("the leaderships return", () -> led(3) == 2);
    }

    private void killThirdBroker() {
        cluster.kill(3);
        cluster.await("the survivors lead", () -> led(1) + led(2) == PARTITIONS);
    }

    private void assertOverloaded() {
        assertEquals(Set.of("BROKER_OVERLOADED", "CLUSTER_OVERLOADED"), warnings());
    }

    private void write(int seconds) {
        Duration end = cluster.elapsed().plusSeconds(seconds);
        while (cluster.elapsed().compareTo(end) < 0) {
            cluster.via(1).produce("t", 0, "x");
            cluster.advance(Duration.ofMillis(600));
        }
    }

    private void stall(int seconds, List<Integer> brokers) {
        for (int i = 0; i < 2 * seconds; i++) {
            brokers.forEach(id -> cluster.broker(id).freeze());
            cluster.advance(Duration.ofMillis(400));
            brokers.forEach(id -> cluster.broker(id).thaw());
            cluster.advance(Duration.ofMillis(100));
        }
    }

    private Stream<PartitionMetadata> partitions() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> cluster.via(1).metadata("t", partition));
    }

    private long led(int broker) {
        return partitions()
                .filter(partition -> partition.getLeader().getLeaderId() == broker)
                .count();
    }

    private List<Integer> terms() {
        return partitions()
                .map(partition -> partition.getLeader().getLeaderEpoch())
                .toList();
    }

    private Set<String> warnings() {
        return cluster.via(1).health().getWarningsList().stream()
                .map(ClusterProblem::getKind)
                .collect(Collectors.toSet());
    }
}
