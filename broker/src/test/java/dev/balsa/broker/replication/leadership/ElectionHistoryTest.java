package dev.balsa.broker.replication.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.replication.leadership.ElectionHistory.Change;
import dev.balsa.broker.replication.leadership.ElectionHistory.Snapshot;
import dev.balsa.raft.RaftGroupId;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionHistoryTest {
    private static final RaftGroupId GROUP = RaftGroupId.METADATA;

    private long nowMs;

    @Test
    void keepsTheLatestChangesOfLeaderOrTerm() {
        LeadershipTable table = new LeadershipTable(1, 10);
        ElectionHistory history = new ElectionHistory(table, () -> Instant.ofEpochMilli(nowMs++), 2);
        table.addListener(history::onChange);

        table.observe(GROUP, 4, 1);
        table.observe(GROUP, 5, Leadership.UNKNOWN);
        table.observe(GROUP, 5, 2);
        history.onChange(GROUP);
        assertEquals(new Snapshot(0, List.of(new Change(1, GROUP, 5, 1, 2))), history.snapshot());

        table.observe(GROUP, 6, 2);
        table.observe(GROUP, 8, 3);
        assertEquals(
                new Snapshot(1, List.of(new Change(2, GROUP, 6, 2, 2), new Change(3, GROUP, 8, 2, 3))),
                history.snapshot());
    }
}
