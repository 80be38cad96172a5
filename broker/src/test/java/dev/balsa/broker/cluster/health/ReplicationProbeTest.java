package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReplicationProbeTest {
    private static final ReplicaId LEADER = new ReplicaId(1, new UUID(0, 1));
    private static final ReplicaId FOLLOWER = new ReplicaId(2, new UUID(0, 2));

    private final ReplicationProbe probe = new ReplicationProbe(50);
    private Configuration configuration = Configuration.ofVoters(List.of(LEADER, FOLLOWER));
    private boolean replicating = true;
    private int term = 1;
    private long tick = 100;

    private boolean caughtUp(long lastIndex, long matchIndex, long ticksSinceContact) {
        tick += 2;
        RaftStatus status = new RaftStatus(
                LEADER,
                Configuration.INITIAL_LOG_ID,
                Role.LEADER,
                term,
                LEADER,
                LEADER,
                0,
                lastIndex,
                term,
                lastIndex,
                lastIndex,
                tick,
                tick,
                true,
                configuration,
                true,
                CampaignReason.UNKNOWN);
        PeerStatus peer = new PeerStatus(
                FOLLOWER,
                PeerStatus.MemberType.VOTER,
                matchIndex,
                ticksSinceContact,
                false,
                false,
                false,
                replicating,
                true,
                true);
        return probe.sample(status, List.of(peer)).getLast().caughtUp();
    }

    @Test
    void responseFromBeforeTheCheckDoesNotCount() {
        assertFalse(caughtUp(10, 10, 0));
        assertFalse(caughtUp(10, 10, 2));
        assertTrue(caughtUp(10, 10, 3));
    }

    @Test
    void followerUnderLoadNeedsOnlyTheLogAsOfTheStart() {
        assertFalse(caughtUp(1000, 500, 0));
        assertFalse(caughtUp(2000, 999, 0));
        assertTrue(caughtUp(3000, 1000, 0));
    }

    @Test
    void matchIndexOfAFollowerThatIsBeingProbedDoesNotCount() {
        replicating = false;
        assertFalse(caughtUp(10, 10, 0));
        assertFalse(caughtUp(10, 10, 0));
    }

    @Test
    void newTermOrConfigurationMovesTheTarget() {
        assertFalse(caughtUp(10, 10, 0));
        assertTrue(caughtUp(10, 10, 0));
        term++;
        assertFalse(caughtUp(11, 10, 0));
        assertTrue(caughtUp(11, 11, 0));
        configuration = new Configuration(List.of(LEADER), List.of(FOLLOWER));
        assertFalse(caughtUp(12, 11, 0));
    }
}
