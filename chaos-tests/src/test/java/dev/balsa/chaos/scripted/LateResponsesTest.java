package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Brokers that respond to each other steadily but late, as on a busy machine, keep their leaders and their readers. */
class LateResponsesTest {
    private static final List<Integer> BROKERS = List.of(1, 2, 3);

    private final ScriptedCluster cluster = ScriptedCluster.started(3);

    @Test
    void leaderServesReadsAlthoughEachLeaseEndsBeforeItIsGranted() {
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "a");
        int leader = cluster.via(1).leader("t", 0);
        int elections = cluster.elections();

        // In steps, since a sudden delay of a second is silence.
        for (int step = 0; step < 5; step++) {
            BROKERS.forEach(from -> BROKERS.forEach(to -> cluster.delay(from, to, Duration.ofMillis(100))));
            cluster.advance(Duration.ofSeconds(2));
        }
        assertFalse(
                cluster.broker(leader)
                        .replica("t-0")
                        .mayServeReads(cluster.elapsed().toNanos()),
                "the leader still has a lease");

        FetchedPartition fetched = cluster.via(leader).fetch("t", 0, 0);
        assertEquals(1, fetched.getData().getRecords().getRecordsCount(), fetched::toString);
        assertEquals(0, cluster.via(leader).startOffset("t", 0));
        assertEquals(1, cluster.via(leader).endOffset("t", 0));
        assertEquals(
                0,
                cluster.via(leader)
                        .listOffset("t", 0, ListOffsetsPartition.newBuilder().setTimestampMs(0)));
        assertEquals(elections, cluster.elections());
    }
}
