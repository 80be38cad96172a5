package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.client.admin.RecoveryPlan;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;

/** Real brokers in this process, and the operator's actions in a recovery. */
abstract class RecoveryFixture {
    LocalBrokers brokers;
    BalsaAdmin admin;

    /** @param bootstrapIds the brokers that the admin client tries, in order */
    final void connect(LocalBrokers cluster, int... bootstrapIds) {
        brokers = cluster;
        admin = new BalsaAdmin(Map.of(
                "bootstrap.servers",
                Arrays.stream(bootstrapIds)
                        .mapToObj(id -> "127.0.0.1:" + cluster.clientPort(id))
                        .collect(Collectors.joining(","))));
    }

    @AfterEach
    final void stopCluster() {
        List<String> fatal = brokers.fatal();
        admin.close();
        brokers.close();
        assertEquals(List.of(), fatal);
    }

    final void start(int... ids) throws Exception {
        for (int id : ids) {
            brokers.start(id);
        }
    }

    final void kill(int... ids) {
        Arrays.stream(ids).forEach(brokers::kill);
    }

    final void replace(int... ids) throws Exception {
        for (int id : ids) {
            brokers.replaceDisk(id);
            brokers.start(id);
        }
    }

    final void recover(Integer... lost) {
        await().until(() -> admin.maintenance().advanceRecovery(List.of(lost)), RecoveryPlan::complete);
    }

    final void awaitHealthy() {
        await().until(admin::describeCluster, ClusterDescription::isHealthy);
    }

    static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofSeconds(60));
    }
}
