package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Topics and consumer groups in a cluster that lacks some of its brokers. */
class DegradedClusterTest {
    @Test
    void topicAndFirstGroupAreCreatedWithOneOfThreeBrokersDown() {
        ScriptedCluster cluster = ScriptedCluster.started(3);
        cluster.await(
                "broker 3 counts as alive",
                () -> cluster.via(1).metadata().getBrokers(2).getAlive());
        cluster.kill(3);
        cluster.await(
                "broker 3 counts as down",
                () -> !cluster.via(1).metadata().getBrokers(2).getAlive());

        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "degraded");
        cluster.via(1).commit("g", "t", 0, 7);

        cluster.start(3);
        cluster.await(
                "broker 1 reports a healthy cluster",
                () -> cluster.via(1).health().getHealthy());
        cluster.kill(1);
        assertEquals(7, cluster.via(3).committed("g", "t", 0));
        cluster.via(3).produce("t", 0, "last");
        assertEquals(List.of("degraded", "last"), cluster.via(3).values("t", 0));
    }

    @Test
    void groupTopicGrowsWithTheCluster() {
        ScriptedCluster cluster = new ScriptedCluster(3, 1);
        cluster.start(1);
        cluster.via(1).createTopic("t", 1, 0);
        cluster.via(1).commit("g", "t", 0, 7);

        cluster.start(2, 3);
        cluster.eventually(
                () -> assertEquals(3, cluster.via(1).topic(GroupTopic.NAME).getReplicationFactor()));
        cluster.await(
                "broker 1 reports a healthy cluster",
                () -> cluster.via(1).health().getHealthy());

        cluster.kill(1);
        assertEquals(7, cluster.via(3).committed("g", "t", 0));
    }
}
