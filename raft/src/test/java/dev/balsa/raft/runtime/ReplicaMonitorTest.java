package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaMonitorTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, RaftSettings.DEFAULT);
    private final Broker leader = cluster.brokers.getFirst();
    private final Broker follower = cluster.brokers.get(1);
    private final Broker third = cluster.brokers.get(2);

    ReplicaMonitorTest() {
        cluster.preferredLeader = leader.id;
        cluster.isTraced = false;
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        cluster.awaitLeader(GROUP);
    }

    private static void assertStats(
            Broker broker, Role role, boolean knowsLeader, int voters, int inSync, Integer... outOfSync) {
        assertEquals(
                new ReplicaStats(broker.store.log(GROUP), role, knowsLeader, voters, inSync, List.of(outOfSync)),
                broker.running().replicaStats().get(GROUP));
    }

    private void lagByThreeEntries() {
        cluster.run(200);
        cluster.kill(follower);
        cluster.propose(leader, GROUP, 1, "a", "b", "c");
        cluster.run(300);
        assertEquals(Map.of(follower.id, 3L), leader.running().replicaLag());
    }

    @Test
    void publishesRolesOnlyWhenTheyChange() {
        assertStats(leader, Role.LEADER, true, 3, 3);
        assertStats(follower, Role.FOLLOWER, true, 0, 0);
        assertEquals(new ElectionCounts(1, 0), leader.running().elections());
        assertEquals(new ElectionCounts(0, 0), follower.running().elections());

        long version = leader.running().replicaStatsVersion();
        cluster.run(500);
        assertEquals(version, leader.running().replicaStatsVersion());
        cluster.kill(follower);
        cluster.run(200);
        assertStats(leader, Role.LEADER, true, 3, 2, follower.id);
        assertEquals(version + 1, leader.running().replicaStatsVersion());
    }

    @Test
    void countsACampaignThatEndsWithoutLeadership() {
        cluster.dropped = message -> message.message() instanceof RaftMessage.VoteResponse;
        cluster.kill(leader);
        cluster.runUntil(
                "a campaign fails", 3_000, () -> follower.running().elections().lost() == 1);
        assertFalse(follower.running().replicaStats().get(GROUP).knowsLeader());
    }

    @Test
    void lagFollowsTheLogAndEndsWhenTheFollowerHasCaughtUp() {
        lagByThreeEntries();
        cluster.propose(leader, GROUP, 2, "d");
        cluster.run(200);
        assertEquals(Map.of(follower.id, 4L), leader.running().replicaLag());
        cluster.boot(follower);
        cluster.run(500);
        assertEquals(Map.of(follower.id, 0L), leader.running().replicaLag());
    }

    @ParameterizedTest
    @ValueSource(strings = {"resigns", "halts", "stops"})
    void lagEndsWithTheLeadership(String end) {
        lagByThreeEntries();
        switch (end) {
            case "resigns" -> cluster.kill(third);
            case "halts" ->
                leader.listener(GROUP).group.execute(() -> {
                    throw new IllegalStateException("injected");
                });
            default -> leader.running().stop(GROUP, () -> {});
        }
        cluster.run(1_200);
        assertEquals(0, leader.running().replicaLag().get(follower.id));
    }

    @Test
    void followerThatHasAcknowledgedNothingHasNoKnownLag() {
        cluster.kill(leader);
        Broker successor = cluster.awaitLeader(GROUP);
        cluster.run(500);
        assertStats(successor, Role.LEADER, true, 3, 2, leader.id);
        assertEquals(Map.of(), successor.running().replicaLag());
    }

    @Test
    void voterThatRespondsMayLagForTwoToFourSeconds() {
        cluster.run(2_500);
        follower.isDiskStalled = true;
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(2_000);
        assertStats(leader, Role.LEADER, true, 3, 3);
        cluster.run(2_000);
        assertStats(leader, Role.LEADER, true, 3, 2, follower.id);
    }
}
