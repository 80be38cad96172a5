package dev.balsa.broker.api.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.replication.leadership.ElectionHistory;
import dev.balsa.proto.v1.ElectionBurst;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionBurstsTest {
    private static ElectionBursts.Election election(long atMs, String topic, CampaignReason reason) {
        return new ElectionBursts.Election(
                new PartitionId(topic, 0), new ElectionHistory.Change(atMs, new RaftGroupId(1), 2, 1, 2, reason));
    }

    @Test
    void mergesByTimeAndCause() {
        List<ElectionBursts.Election> elections =
                new ArrayList<>(Collections.nCopies(5_000, election(10, "__groups", CampaignReason.DRAIN)));
        elections.add(election(20, "t", CampaignReason.OPERATOR));
        elections.add(election(30, "t", CampaignReason.DRAIN));
        elections.add(election(3_000, "t", CampaignReason.DRAIN));
        List<ElectionBurst> bursts = ElectionBursts.of(elections, 9, 0, 0).getBurstsList();
        assertEquals(
                List.of(1, 1, 5_001),
                bursts.stream().map(ElectionBurst::getCount).toList());
        assertEquals(5, bursts.getLast().getExamplesCount());
        assertEquals("t", bursts.getLast().getExamples(0).getTarget().getTopic());
        assertEquals(20, ElectionBursts.of(elections, 2, 0, 0).getSinceMs());
    }
}
