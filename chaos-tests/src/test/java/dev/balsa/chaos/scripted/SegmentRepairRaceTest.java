package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The event loop runs between the file operations of a repair. */
class SegmentRepairRaceTest {
    /** In the header of the log's first entry, whose term no other entry implies. */
    private static final int FIRST_ENTRY_POSITION = 90;

    private final ScriptedCluster cluster = ScriptedCluster.started(3);

    @Test
    void repairedReplicaRebuildsAnother() throws IOException {
        ScriptedBroker repaired = cluster.broker(2);
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "before");
        cluster.awaitHealthy();
        // Until its state is saved, the replica would read the entry, and count as corrupt for that reason too.
        cluster.advance(Duration.ofSeconds(30));
        // The journal would restore the segment until a start has replayed it.
        cluster.stop(2);
        cluster.start(2);
        cluster.awaitHealthy();
        cluster.stop(2);
        repaired.disk().flipBit(repaired.path("topics/t-0/00000000000000000000.log"), FIRST_ENTRY_POSITION, 0);

        // A quiescent replica looks at its disk twice a second.
        cluster.pauseAtFileOperations("balsa-repair-", Duration.ofMillis(600));
        cluster.start(2);
        cluster.await("the entry is repaired", () -> repaired.repairedRanges() == 1);
        cluster.awaitHealthy();
        cluster.via(2).transferLeadership("t", 0, 2);
        cluster.kill(1);
        cluster.broker(1).wipe();
        cluster.start(1);
        cluster.awaitHealthy();

        assertEquals(2, cluster.via(2).leader("t", 0));
        cluster.via(2).transferLeadership("t", 0, 1);
        assertEquals(List.of("before"), cluster.via(1).values("t", 0));
    }
}
