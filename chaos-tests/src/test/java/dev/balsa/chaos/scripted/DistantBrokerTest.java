package dev.balsa.chaos.scripted;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.raft.core.RaftStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every round trip to broker 4 takes longer than a heartbeat interval, as on a long link or a busy machine. */
class DistantBrokerTest {
    private static final int DISTANT = 4;

    private final ScriptedCluster cluster = new ScriptedCluster(4, 3)
            .option("auto.leader.rebalance.enable", "false")
            .startAll();

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopicOn("t", List.of(1, 2, DISTANT), Map.of("segment.bytes", "1MiB"));
        cluster.eventually(() -> cluster.via(1).produce("t", 0, "before"));
        cluster.awaitHealthy();
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 1_200})
    void restartedReplicaCatchesUp(int roundTripMs) {
        cluster.kill(DISTANT);
        cluster.advance(Duration.ofSeconds(5));
        cluster.via(1).produce("t", 0, "missed");

        restartFarAway(roundTripMs);

        awaitReplica("t-0");
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 1_200})
    void restartedReplicaOfAnIdlePartitionLearnsWhatIsCommitted(int roundTripMs) {
        cluster.via(1).produce("t", 0, "last");
        cluster.kill(DISTANT);

        restartFarAway(roundTripMs);

        awaitReplica("t-0");
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 1_200})
    void restartedReplicaGetsASnapshot(int roundTripMs) {
        long before = status(DISTANT, "t-0").lastIndex();
        cluster.kill(DISTANT);
        cluster.via(1).alterTopic("t", "retention.bytes", "1");
        for (int i = 0; i < 8; i++) {
            cluster.eventually(() -> cluster.via(1).produce("t", 0, "x".repeat(600_000)));
        }
        cluster.await("retention", () -> status(1, "t-0").baseIndex() > before + 3);

        restartFarAway(roundTripMs);

        awaitReplica("t-0");
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 600, 900})
    void partitionMovesThereAndAwayUnderSteadyWrites(int roundTripMs) {
        cluster.via(1).createTopicOn("busy", List.of(1, 2, 3), Map.of());
        cluster.kill(DISTANT);
        restartFarAway(roundTripMs);
        cluster.awaitHealthy();
        var _ = cluster.flood("busy", 1, 50, 10);
        cluster.advance(Duration.ofSeconds(2));

        cluster.via(1).reassign("busy", 0, List.of(1, 2, DISTANT));
        cluster.via(1).reassign("busy", 0, List.of(1, 2, 3));
    }

    /** A peer handshake then takes two such round trips. */
    private void restartFarAway(int roundTripMs) {
        List.of(1, 2, 3).forEach(peer -> cluster.delay(DISTANT, peer, Duration.ofMillis(roundTripMs)));
        cluster.broker(DISTANT).launch();
    }

    private void awaitReplica(String partition) {
        cluster.await(
                "the distant replica has committed the leader's log",
                () -> cluster.broker(DISTANT).runsReplica(partition)
                        && status(DISTANT, partition).commitIndex()
                                == status(1, partition).lastIndex());
    }

    private RaftStatus status(int broker, String partition) {
        return cluster.broker(broker).replica(partition).status();
    }
}
