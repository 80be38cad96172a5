package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.UpgradeFeaturesRequest;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Upgrades a cluster to a feature level that exists only in this test. */
class RollingUpgradeTest {
    private static final int NEXT_LEVEL = FeatureLevel.LATEST + 1;
    private static final FeatureRange NEXT_VERSION = new FeatureRange(FeatureLevel.LATEST, NEXT_LEVEL);

    private final ScriptedCluster cluster = ScriptedCluster.started(3);

    @Test
    void levelRisesOnRequestAfterEveryBrokerIsUpgradedAndThenExcludesTheOldVersion() {
        cluster.via(1).createTopic("orders", 1, 3);
        cluster.via(1).produce("orders", 0, "before");
        restart(1, NEXT_VERSION);
        restart(1, FeatureRange.SUPPORTED);

        for (int id = 1; id <= 3; id++) {
            String rejection =
                    assertThrows(StatusRuntimeException.class, this::raiseLevel).toString();
            assertTrue(rejection.matches("(?s).*(upgrade every broker|with the new version) first.*"), rejection);
            restart(id, NEXT_VERSION);
            cluster.via(id).produce("orders", 0, "via " + id);
        }
        assertTrue(isAt(FeatureLevel.LATEST));

        // Broker 3 misses the record, and finds it in the log.
        cluster.stop(3);
        cluster.eventually(this::raiseLevel);
        cluster.await("the running brokers are at the next level", () -> isAt(NEXT_LEVEL));
        assertOldVersionExits(3);

        // Broker 2 finds the level in its stored metadata.
        cluster.stop(2);
        assertOldVersionExits(2);

        assertTrue(isAt(NEXT_LEVEL));
        assertEquals(
                List.of("before", "via 1", "via 2", "via 3"), cluster.via(2).values("orders", 0));
    }

    private void assertOldVersionExits(int id) {
        ScriptedBroker broker = cluster.broker(id);
        broker.install(FeatureRange.SUPPORTED);
        assertContains("the cluster is at feature level " + NEXT_LEVEL, broker.exitsAfter(broker::launch));
        start(id, NEXT_VERSION);
    }

    private void restart(int id, FeatureRange version) {
        cluster.stop(id);
        start(id, version);
    }

    private void start(int id, FeatureRange version) {
        cluster.broker(id).install(version);
        cluster.start(id);
        cluster.awaitHealthy();
    }

    private void raiseLevel() {
        MaintenanceServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .upgradeFeatures(
                        UpgradeFeaturesRequest.newBuilder().setLevel(NEXT_LEVEL).build());
    }

    private boolean isAt(int level) {
        return cluster.running().stream()
                .allMatch(id -> cluster.broker(id).image().featureLevel() == level);
    }

    private static void assertContains(String expected, String message) {
        assertTrue(message.contains(expected), message);
    }
}
