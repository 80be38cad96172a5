package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.simulation.engine.InvariantViolation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Scenarios replay exactly, and cannot pass by ignoring a failure. */
class ScriptedClusterTest {
    @Test
    void scenarioIsDeterministic() {
        assertEquals(failover(), failover());
    }

    private static long failover() {
        ScriptedCluster cluster = ScriptedCluster.started(3);
        cluster.via(1).createTopic("orders", 1, 3);
        cluster.via(1).produce("orders", 0, "before");
        int leader = cluster.via(1).leader("orders", 0);

        cluster.broker(leader).cutPower();
        cluster.via(leader % 3 + 1).produce("orders", 0, "after");
        cluster.start(leader);
        cluster.awaitHealthy();

        assertEquals(List.of("before", "after"), cluster.via(leader).values("orders", 0));
        return cluster.traceHash();
    }

    @Test
    void waitFailsWithItsLastCause() {
        ScriptedCluster cluster = ScriptedCluster.started(3);
        cluster.kill(2);

        InvariantViolation timeout = assertThrows(InvariantViolation.class, cluster::awaitHealthy);

        assertTrue(timeout.getMessage().contains("BROKER_UNREACHABLE"), timeout::getMessage);
    }

    @Test
    void exitOfABrokerFailsTheScenarioUnlessItIsExpected() {
        ScriptedCluster cluster = new ScriptedCluster(1, 1).option("election.timeout.ms", "soon");

        assertEquals(
                "unexpected-exit",
                assertThrows(InvariantViolation.class, cluster::startAll).invariant());

        String reason = cluster.broker(1).exitsAfter(cluster.broker(1)::launch);
        assertTrue(reason.contains("election.timeout.ms"), reason);
    }
}
