package dev.balsa.system.durability;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.system.support.KeyedLoad;
import dev.balsa.system.support.LogContents;
import dev.balsa.system.support.Replicas;
import dev.balsa.system.support.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Kills the leader of partition 0 three times under acks=all load, restarting it with {@code balsa up}. The producer
 * succeeds, no record is lost or duplicated, and the replicas are byte-identical. A batch is in flight at each kill.
 */
@Tag("system")
@Timeout(300)
class LeaderKillTest {
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 6;
    private static final int KILLS = 3;
    private static final long RECORDS_BETWEEN = 5_000;

    @Test
    void killingLeadersCausesNoLossOrDuplicates() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.in(
                Path.of("target/clusters/leader-kill").toAbsolutePath(), 3, Settings.STABLE_LEADERS)) {
            cluster.up();
            cluster.balsa("topic", "create", TOPIC, "--partitions", "" + PARTITIONS, "--replication-factor", "3")
                    .expectSuccess();
            try (KeyedLoad load = new KeyedLoad(cluster.bootstrap(), TOPIC, PARTITIONS, 60)) {
                load.start();
                for (int kill = 1; kill <= KILLS; kill++) {
                    awaitProgress(load, load.acknowledgedCount() + RECORDS_BETWEEN);
                    int leader = leaderOfPartition0(cluster);
                    // Checking after the kill would race with the failover, which can be faster than the wait for the
                    // exit.
                    cluster.pause(leader);
                    try {
                        await("a batch of partition 0 in flight")
                                .pollInterval(Duration.ofMillis(1))
                                .until(() -> load.pending(0) > 0);
                    } finally {
                        cluster.kill(leader);
                    }
                    awaitProgress(load, load.acknowledgedCount() + RECORDS_BETWEEN);
                    cluster.up();
                }
                awaitProgress(load, load.acknowledgedCount() + RECORDS_BETWEEN);
                load.finish();

                assertEquals(List.of(), load.failures(), "the producer must end with success");
                assertEquals(load.sentCount(), load.acknowledgedCount(), "every record must be acknowledged");
                LogContents log = LogContents.read(cluster.bootstrap(), TOPIC, PARTITIONS);
                assertEquals(List.of(), log.violations(load));
                assertEquals(load.sentCount(), log.size(), "every record must be stored exactly once");
                assertEquals(List.of(), Replicas.differences(cluster, TOPIC, PARTITIONS));
            }
        }
    }

    private static void awaitProgress(KeyedLoad load, long acknowledged) {
        await("acknowledged records").atMost(Duration.ofSeconds(30)).until(() -> {
            if (!load.failures().isEmpty()) {
                throw new AssertionError(load.failures().getFirst());
            }
            return load.acknowledgedCount() >= acknowledged;
        });
    }

    private static int leaderOfPartition0(ProcessCluster cluster) {
        try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            return await("leader of partition 0")
                    .atMost(Duration.ofSeconds(10))
                    .until(
                            () -> admin.describeTopic(TOPIC)
                                    .partitions()
                                    .getFirst()
                                    .leader(),
                            leader -> leader > 0);
        }
    }
}
