package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Repair of the metadata log from the other nodes. */
class MetadataRepairTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("metadata.log.segment.bytes", "4KiB")
            .startAll();

    @Test
    void entriesThatPrecedeAllBrokerRegistrationsAreRepaired() throws IOException {
        ScriptedBroker broker = cluster.broker(3);
        cluster.via(1).createTopic("t", 1, 3);
        for (int i = 0; broker.segments("__metadata-0").size() < 2; i++) {
            assertTrue(i < 2_000, "the metadata log never rolls");
            cluster.via(1).alterTopic("t", "retention.ms", Integer.toString(1_000_000 + i));
        }
        // The journal would restore the segment until a start has replayed it.
        cluster.stop(3);
        cluster.start(3);
        cluster.awaitHealthy();
        cluster.stop(3);
        broker.deleteState();
        broker.disk().loseEnd(broker.path("topics/__metadata-0/00000000000000000000.log"), 200);

        broker.launch();
        cluster.eventually(() -> cluster.via(3).metadata("t", 0));
        cluster.awaitHealthy();
    }
}
