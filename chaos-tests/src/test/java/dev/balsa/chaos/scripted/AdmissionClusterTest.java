package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.Flooder;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that other clients stay responsive beside producers that offer more than the brokers can take. */
class AdmissionClusterTest {
    private static final int PARTITIONS = 60;
    private static final int QUIET_PARTITIONS = 3;

    /** Keeps elections out of the measurement. */
    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 3).option("election.timeout.ms", "10000").startAll();

    @Test
    void quietTopicAndCommitsPassAFlood() {
        cluster.via(1).createTopic("flood", PARTITIONS, 3);
        cluster.via(1).createTopic("quiet", QUIET_PARTITIONS, 3);
        cluster.via(1).commit("group", "quiet", 0, 0);
        cluster.running().forEach(id -> cluster.broker(id).limitCpu(15));
        List<Flooder> floods = Stream.generate(
                        () -> cluster.flood("flood", PARTITIONS, /* recordsPerSecond= */ 5_000, /* recordBytes= */ 10))
                .limit(8)
                .toList();
        cluster.advance(Duration.ofSeconds(4));

        long loadedMs = slowestRequestMs();
        assertTrue(loadedMs < 700, loadedMs + " ms beside the flood");
        floods.forEach(flood -> assertTrue(flood.acknowledged() > 0 && flood.acknowledged() < flood.offered() / 3));

        cluster.stopFloods();
        cluster.advance(Duration.ofSeconds(10));
        long laterMs = timeMs(() -> cluster.via(1).produce("flood", 0, "value"));
        assertTrue(laterMs < 100, laterMs + " ms after the flood");
    }

    private long slowestRequestMs() {
        long slowestMs = 0;
        for (int i = 0; i < QUIET_PARTITIONS; i++) {
            int partition = i;
            slowestMs = Math.max(slowestMs, timeMs(() -> cluster.via(1).produce("quiet", partition, "value")));
            slowestMs = Math.max(slowestMs, timeMs(() -> cluster.via(1).commit("group", "quiet", partition, 1)));
        }
        return slowestMs;
    }

    private long timeMs(Runnable request) {
        Duration start = cluster.elapsed();
        request.run();
        return cluster.elapsed().minus(start).toMillis();
    }
}
