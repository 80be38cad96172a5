package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 3 falls behind on a full disk, and retention frees it although it never receives the LOG_START entry. */
class FullFollowerTest {
    private static final int SEGMENTS = 8;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("log.retention.check.interval.ms", "100")
            .option("segment.bytes", "1MiB")
            .startAll();

    @BeforeEach
    void shortenRetention() {
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).transferLeadership("t", 0, 1);
        for (int i = 0; i < SEGMENTS; i++) {
            cluster.via(1).produce("t", 0, "x".repeat(600_000));
        }
        cluster.awaitHealthy();
        cluster.await("the follower has written its segments", () -> segments() >= SEGMENTS);
        // The disk stays full whatever the follower deletes, so that it cannot catch up yet.
        cluster.broker(3).disk().reportFree(100 << 10);
        cluster.await("the follower lags", () -> {
            cluster.via(1).produce("t", 0, "missed");
            return reports("lagging.* 3: t-0.*once its disk has space");
        });
        long lastIndex = cluster.via(3).replicas("t").getFirst().getLastIndex();

        cluster.via(3).alterTopic("t", "retention.bytes", "2MiB");

        cluster.await("the follower has deleted segments", () -> segments() <= SEGMENTS / 2);
        assertEquals(lastIndex, cluster.via(3).replicas("t").getFirst().getLastIndex());
    }

    @Test
    void followerCatchesUpAfterACrash() {
        awaitInSync(1, 2);
        cluster.kill(3);
        cluster.start(3);
        cluster.awaitHealthy();
        awaitInSync(1, 2, 3);
    }

    @Test
    void compactionAfterAForcedRecoveryDoesNotTakeTheGapForCorruption() {
        cluster.kill(1, 2);
        cluster.broker(3).disk().reportFree(Long.MAX_VALUE);
        cluster.via(3).recover(1, 2);
        cluster.via(3).alterTopic("t", "cleanup.policy", "compact");
        cluster.await("the log is compacted", () -> segments() == 1);
        assertFalse(reports(".*corrupt.*"));
    }

    private void awaitInSync(Integer... expected) {
        for (int id : cluster.running()) {
            MetadataApi metadata = Objects.requireNonNull(
                            cluster.broker(id).node().broker())
                    .api()
                    .metadata();
            cluster.eventually(() -> assertEquals(
                    Set.of(expected),
                    Set.copyOf(metadata.inSync(metadata.topic("t").partitions().getFirst()))));
        }
    }

    private boolean reports(String pattern) {
        return cluster.via(3).health().getProblemsList().stream()
                .anyMatch(problem -> problem.getMessage().matches(pattern));
    }

    private int segments() {
        return cluster.broker(3).segments("t-0").size();
    }
}
