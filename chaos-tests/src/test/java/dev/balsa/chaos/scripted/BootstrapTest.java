package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that start with empty directories or changed addresses. */
class BootstrapTest {
    private static final String VOTERS = "controller.quorum.voters";

    @Test
    void majorityOfEmptyControllersWaitsAndNamesTheMissingAddress() {
        ScriptedCluster cluster = new ScriptedCluster(3, 3);
        cluster.broker(2).launch();

        new RecoverySteps(cluster)
                .assertKeepsWaiting(
                        cluster.broker(1),
                        "controller 3 at " + cluster.broker(3).peerAddress());
    }

    @Test
    void wipedSoleControllerRejoinsTheClusterOfASurvivingBroker() {
        ScriptedCluster cluster = new ScriptedCluster(2, 1).startAll();
        String clusterId = cluster.via(1).metadata().getClusterId();
        cluster.kill(1);

        new RecoverySteps(cluster).replace(1);

        assertEquals(clusterId, cluster.via(1).health().getClusterId());
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "2"})
    void duplicateNodeIdWaits(String id) {
        ScriptedCluster cluster = new ScriptedCluster(3, 1);
        cluster.start(1, 2);
        cluster.awaitHealthy();
        cluster.broker(3).option("node.id", id);

        new RecoverySteps(cluster).assertKeepsWaiting(cluster.broker(3), "node.id=" + id + " is in use");
    }

    @Test
    void controllersWithDifferentVotersCreateNoCluster() {
        ScriptedCluster cluster = new ScriptedCluster(3, 2);
        cluster.broker(2).option(VOTERS, voters(cluster.broker(1), cluster.broker(2), cluster.broker(3)));
        cluster.broker(2).launch();

        new RecoverySteps(cluster).assertKeepsWaiting(cluster.broker(1), "make them equal");
    }

    @Test
    void mistypedAddressDoesNotLeadIntoAnotherCluster() {
        ScriptedCluster cluster = new ScriptedCluster(3, 3);
        ScriptedBroker stranger = cluster.emptyTwin(1);
        stranger.option(VOTERS, voters(stranger));
        stranger.launch();
        cluster.await(
                "the other cluster is healthy", () -> stranger.client().health().getHealthy());
        cluster.broker(2).option(VOTERS, voters(stranger, cluster.broker(2), cluster.broker(3)));

        new RecoverySteps(cluster).assertKeepsWaiting(cluster.broker(2), "make them equal");
    }

    @Test
    void nodeWithAClusterIdNeverCreatesACluster() {
        ScriptedCluster cluster = new ScriptedCluster(1, 1).option("cluster.id", "existing");

        new RecoverySteps(cluster).assertKeepsWaiting(cluster.broker(1), "only joins cluster existing");
    }

    @Test
    void survivesChangeOfAllAddresses() {
        ScriptedCluster cluster = new ScriptedCluster(4, 3).startAll();
        cluster.via(1).createTopic("t", 1, 4);
        cluster.via(1).produce("t", 0, "before");
        cluster.kill(1, 2, 3, 4);

        List<ScriptedBroker> moved = Stream.of(1, 2, 3, 4).map(cluster::copyOf).toList();
        moved.forEach(ScriptedBroker::launch);
        moved.getLast().client().produce("t", 0, "after");

        assertEquals(List.of("before", "after"), moved.getLast().client().values("t", 0));
        cluster.await(
                "all are ready",
                () -> moved.stream().allMatch(broker -> broker.node().isReady()));
    }

    private static String voters(ScriptedBroker... brokers) {
        return Stream.of(brokers)
                .map(broker -> broker.id() + "@" + broker.peerAddress())
                .collect(Collectors.joining(","));
    }
}
