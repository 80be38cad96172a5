package dev.balsa.broker.replication.reassignment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LeaderBalancerTest {

    private static final ReplicaId PREFERRED = new ReplicaId(1, new UUID(1, 1));
    private static final ReplicaId SELF = new ReplicaId(2, new UUID(2, 1));
    private static final ReplicaId THIRD = new ReplicaId(3, new UUID(3, 1));
    private static final List<ReplicaId> TARGET = List.of(PREFERRED, SELF, THIRD);
    private static final Optional<Duration> DELAY = Optional.of(Duration.ofSeconds(20));

    private final LeaderBalancer balancer = new LeaderBalancer(new RaftGroupId(8));
    private boolean hasCapacity = true;
    private LeaderPreference preference = new LeaderPreference(Set.of(), DELAY, Set.of(), _ -> hasCapacity);
    private PeerStatus preferred = voter(PREFERRED, 0, true, true);
    private int term = 1;
    private long nowNanos;

    private static PeerStatus voter(ReplicaId id, long silentTicks, boolean caughtUp, boolean mayLead) {
        return new PeerStatus(
                id, PeerStatus.MemberType.VOTER, 1, silentTicks, caughtUp, caughtUp, false, true, mayLead, true);
    }

    /** Checks once per second, and returns the first successor. */
    private @Nullable ReplicaId run(int seconds) {
        RaftStatus status = new RaftStatus(
                SELF,
                Configuration.INITIAL_LOG_ID,
                Role.LEADER,
                term,
                SELF,
                SELF,
                0,
                1,
                term,
                1,
                1,
                0,
                0,
                true,
                Configuration.ofVoters(TARGET),
                true,
                CampaignReason.UNKNOWN);
        ReplicaId successor = null;
        for (int i = 0; i < seconds && successor == null; i++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            successor = balancer.successor(
                    status, TARGET, preference, () -> List.of(preferred, voter(THIRD, 0, true, true)), nowNanos);
        }
        return successor;
    }

    @Test
    void handsOverAfterTheDelayOnceThePreferredLeaderHasCaughtUp() {
        assertNull(run(20));
        preferred = voter(PREFERRED, 0, false, true);
        assertNull(run(5));
        preferred = voter(PREFERRED, 0, true, true);
        assertEquals(PREFERRED, run(1));
    }

    @Test
    void flappingBrokerNeverTakesOver() {
        for (int i = 0; i < 10; i++) {
            preferred = voter(PREFERRED, 0, true, true);
            assertNull(run(15));
            preferred = i % 2 == 0 ? voter(PREFERRED, 100, false, true) : voter(PREFERRED, 0, true, false);
            assertNull(run(1));
        }
    }

    @Test
    void busyBrokerRestartsTheDelay() {
        hasCapacity = false;
        assertNull(run(100));
        assertFalse(balancer.isSettled());
        hasCapacity = true;
        assertNull(run(19));
        assertEquals(PREFERRED, run(1));
    }

    @Test
    void slowLeaderHandsOverOnlyToAFasterVoter() {
        preference = new LeaderPreference(Set.of(), DELAY, Set.of(4, 5), _ -> true);
        assertNull(run(100));
        preference = new LeaderPreference(Set.of(), DELAY, Set.of(3, 4), _ -> true);
        assertEquals(THIRD, run(1));
    }

    @Test
    void newTermRestartsTheDelay() {
        assertNull(run(15));
        term++;
        assertNull(run(15));
    }

    @Test
    void staysIfDisabledOrIfThePreferredLeaderIsDrained() {
        preference = LeaderPreference.NONE;
        assertNull(run(100));
        preference = new LeaderPreference(Set.of(1), DELAY, Set.of(), _ -> hasCapacity);
        assertNull(run(100));
    }

    @Test
    void drainedLeaderHandsOverAtOnceAndBacksOffAfterFailures() {
        preference = new LeaderPreference(Set.of(2), Optional.empty(), Set.of(), _ -> hasCapacity);
        assertEquals(PREFERRED, run(1));
        preferred = voter(PREFERRED, 100, false, true);
        assertEquals(THIRD, run(1));

        balancer.onTransferFailed(nowNanos);
        balancer.onTransferFailed(nowNanos);
        assertNull(run(3));
        assertEquals(THIRD, run(1));
    }
}
