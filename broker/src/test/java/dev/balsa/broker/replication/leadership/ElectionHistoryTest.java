package dev.balsa.broker.replication.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.replication.leadership.ElectionHistory.Change;
import dev.balsa.broker.replication.leadership.ElectionHistory.Snapshot;
import dev.balsa.proto.v1.ElectionCause;
import dev.balsa.raft.CampaignReason;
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
        assertEquals(
                new Snapshot(0, List.of(new Change(1, GROUP, 5, 1, 2, CampaignReason.UNKNOWN))), history.snapshot());

        table.observe(GROUP, 6, 2);
        table.observe(GROUP, 8, 3);
        assertEquals(
                new Snapshot(
                        1,
                        List.of(
                                new Change(2, GROUP, 6, 2, 2, CampaignReason.UNKNOWN),
                                new Change(3, GROUP, 8, 2, 3, CampaignReason.UNKNOWN))),
                history.snapshot());
    }

    @Test
    void firstLeaderCountsOnlyForANewGroupAndGetsItsReasonFromALaterAnnouncement() {
        LeadershipTable table = new LeadershipTable(1, 10);
        ElectionHistory history = new ElectionHistory(table, () -> Instant.ofEpochMilli(nowMs++), 2);
        table.addListener(history::onChange);
        RaftGroupId created = new RaftGroupId(5);
        history.expectNewGroupsFrom(5);
        history.expectNewGroupsFrom(6);
        for (RaftGroupId group : List.of(new RaftGroupId(4), created)) {
            table.observe(group, 1, 2);
            table.announce(group, new Leadership(1, 2, List.of(), CampaignReason.NEW_PARTITION));
            table.observe(group, 1, 2);
        }
        assertEquals(
                List.of(new Change(1, created, 1, -1, 2, CampaignReason.NEW_PARTITION)),
                history.snapshot().changes());
    }

    @Test
    void reasonsAndWireCausesCorrespond() {
        for (CampaignReason reason : CampaignReason.values()) {
            assertEquals(reason, ElectionCauses.decode(ElectionCauses.encode(reason)));
        }
        assertEquals(
                CampaignReason.values().length,
                ElectionCause.getDescriptor().getValues().size());
        assertEquals(CampaignReason.UNKNOWN, ElectionCauses.decode(ElectionCause.UNRECOGNIZED));
    }
}
