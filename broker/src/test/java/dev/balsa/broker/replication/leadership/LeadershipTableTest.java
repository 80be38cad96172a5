package dev.balsa.broker.replication.leadership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LeadershipTableTest {
    private static final RaftGroupId GROUP = new RaftGroupId(7);

    private final LeadershipTable table = new LeadershipTable(1, 100);

    @Test
    void theNewestTermWins() {
        assertTrue(table.observe(GROUP, 3, 2));
        assertFalse(table.observe(GROUP, 2, 1));
        assertFalse(table.observe(GROUP, 3, 2));
        assertEquals(new Leadership(3, 2), table.leadership(GROUP));
        assertTrue(table.observe(GROUP, 4, 1));
        assertEquals(new Leadership(4, 1), table.leadership(GROUP));
    }

    @Test
    void leaderlessTermSupersedesOlderLeader() {
        table.observe(GROUP, 3, 2);
        assertTrue(table.observe(GROUP, 4, Leadership.UNKNOWN));
        assertEquals(new Leadership(4, Leadership.UNKNOWN), table.leadership(GROUP));
        assertFalse(table.observe(GROUP, 3, 2));
        assertTrue(table.observe(GROUP, 4, 3));
        assertFalse(table.observe(GROUP, 4, Leadership.UNKNOWN), "the known leader of a term is kept");
        assertEquals(new Leadership(4, 3), table.leadership(GROUP));
    }

    @Test
    void updateOrderDoesNotMatter() {
        for (long seed = 0; seed < 50; seed++) {
            List<Leadership> updates = new ArrayList<>();
            for (int term = 1; term <= 8; term++) {
                updates.add(new Leadership(term, 1 + term % 3));
                updates.add(new Leadership(term, Leadership.UNKNOWN));
            }
            Collections.shuffle(updates, new Random(seed));
            LeadershipTable shuffled = new LeadershipTable(1, 100);
            updates.forEach(one -> shuffled.observe(GROUP, one.term(), one.brokerId()));
            assertEquals(new Leadership(8, 3), shuffled.leadership(GROUP), "seed " + seed);
        }
    }

    @Test
    void ownLeadershipsAreTheGroupsLedHere() {
        table.observe(new RaftGroupId(1), 5, 1);
        table.observe(new RaftGroupId(2), 6, 2);
        table.observe(new RaftGroupId(3), 7, 1);
        assertEquals(Map.of(new RaftGroupId(1), 5, new RaftGroupId(3), 7), table.ownLeaderships());
        table.observe(new RaftGroupId(1), 6, 3);
        assertEquals(Map.of(new RaftGroupId(3), 7), table.ownLeaderships());
        table.removeIf(new RaftGroupId(3)::equals);
        assertTrue(table.ownLeaderships().isEmpty());
        assertNull(table.leadership(new RaftGroupId(3)));
    }

    @Test
    void notifiesListenersOnlyOfChanges() {
        List<RaftGroupId> notified = new ArrayList<>();
        table.addListener(notified::add);
        table.observe(GROUP, 3, 2);
        table.observe(GROUP, 3, 2);
        table.observe(GROUP, 1, 1);
        assertEquals(List.of(GROUP), notified);
    }

    @Test
    void rejectsAnnouncementsBeyondGroupLimit() {
        for (int id = 0; id < 150; id++) {
            table.observe(new RaftGroupId(id), 1, 2);
        }
        assertEquals(50, table.rejectedAnnouncements());
        assertNull(table.leadership(new RaftGroupId(149)));
        assertTrue(table.observe(new RaftGroupId(5), 2, 3), "known groups are still updated");
    }

    @Test
    void replicasStayOutOfSyncUntilTheLatestLeaderSaysOtherwise() {
        table.announce(GROUP, new Leadership(3, 2, List.of(3), CampaignReason.UNKNOWN));
        table.observe(GROUP, 3, 2);
        table.observe(GROUP, 4, 1);
        table.announce(GROUP, new Leadership(3, 2));
        assertEquals(new Leadership(4, 1, List.of(3), CampaignReason.UNKNOWN), table.leadership(GROUP));
        table.announce(GROUP, new Leadership(4, 1));
        assertEquals(new Leadership(4, 1), table.leadership(GROUP));
    }
}
