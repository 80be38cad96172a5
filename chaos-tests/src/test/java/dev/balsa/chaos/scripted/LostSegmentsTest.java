package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Without the manifest, a lost segment looks to its own broker as if retention had deleted it. */
class LostSegmentsTest {
    private static final int RECORDS = 5;

    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 3).option("segment.bytes", "1MiB").startAll();

    @BeforeEach
    void write() {
        cluster.via(1).createTopic("t", 1, 3);
        for (int i = 0; i < RECORDS; i++) {
            cluster.via(1).produce("t", 0, "x".repeat(600_000));
        }
        cluster.awaitHealthy();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void healthComparesTheReplicas(int leader) throws IOException {
        // Lets the replicas save their producer state.
        cluster.advance(Duration.ofMinutes(2));
        loseOldestSegment();
        cluster.via(1).transferLeadership("t", 0, leader);

        followAdvice("broker 3 has lost the files with the oldest records of t-0");
    }

    @Test
    void replicaThatHasNotSavedItsStateReportsTheLossItself() throws IOException {
        loseOldestSegment();

        followAdvice("and with them the records before offset 1");
    }

    private void loseOldestSegment() throws IOException {
        cluster.stop(3);
        ScriptedBroker broker = cluster.broker(3);
        String oldest = broker.segments("t-0").getFirst();
        for (String name : List.of(oldest, oldest.replace(".log", ".idx"), "manifest")) {
            broker.disk().delete(broker.path("topics/t-0/" + name));
        }
        cluster.start(3);
    }

    private void followAdvice(String cause) {
        cluster.eventually(() -> {
            String problems = cluster.via(1).health().getProblemsList().toString();
            assertTrue(
                    problems.contains(cause) && problems.contains("start it with an empty data directory"), problems);
        });

        cluster.kill(3);
        new RecoverySteps(cluster).replace(3);
        cluster.awaitHealthy();
        cluster.via(1).transferLeadership("t", 0, 3);
        assertEquals(RECORDS, cluster.via(3).values("t", 0).size());
    }
}
