package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Without the manifest, a lost segment looks to its own broker as if retention had deleted it. */
class LostSegmentsTest {
    private static final int RECORDS = 5;

    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 3).option("segment.bytes", "1MiB").startAll();

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void healthNamesTheReplicaAndItsRemedyRestoresTheRecords(int leader) throws IOException {
        cluster.via(1).createTopic("t", 1, 3);
        for (int i = 0; i < RECORDS; i++) {
            cluster.via(1).produce("t", 0, "x".repeat(600_000));
        }
        cluster.awaitHealthy();
        cluster.stop(3);
        ScriptedBroker broker = cluster.broker(3);
        Path oldest = broker.path("topics/t-0").resolve(broker.segments("t-0").getFirst());
        broker.disk().delete(oldest);
        broker.disk().delete(Path.of(oldest.toString().replace(".log", ".idx")));
        broker.disk().delete(oldest.resolveSibling("manifest"));
        cluster.start(3);
        cluster.via(1).transferLeadership("t", 0, leader);

        cluster.eventually(() -> assertEquals(
                List.of("broker 3 has lost the files with the oldest records of t-0, which other replicas still have;"
                        + " start it with an empty data directory"),
                cluster.via(1).health().getProblemsList().stream()
                        .map(problem -> problem.getMessage())
                        .toList()));

        cluster.kill(3);
        new RecoverySteps(cluster).replace(3);
        cluster.awaitHealthy();
        cluster.via(1).transferLeadership("t", 0, 3);
        assertEquals(RECORDS, cluster.via(3).values("t", 0).size());
    }
}
