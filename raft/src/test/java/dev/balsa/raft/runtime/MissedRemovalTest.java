package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A voter that was removed while it was down is unknown to the leader, and still takes itself for a member. */
class MissedRemovalTest {

    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = TestCluster.ofThree(1, 1);
    private final TestCluster.Broker leader = cluster.awaitLeader(GROUP);
    private final TestCluster.Broker removed = cluster.brokers.get(leader.id % 3);
    private final List<ReplicaId> remaining = cluster.brokers.stream()
            .map(broker -> broker.replica)
            .filter(replica -> !replica.equals(removed.replica))
            .toList();

    @BeforeEach
    void removeWhileDown() {
        cluster.kill(removed);
        cluster.changeMembership(leader, GROUP, Configuration.ofVoters(remaining));
        cluster.run(3_000);
        cluster.boot(removed);
        cluster.run(10_000);
        assertFalse(knowsOfRemoval());
    }

    private boolean knowsOfRemoval() {
        return !removed.listener(GROUP).group.status().configuration().isMember(removed.replica);
    }

    @Test
    void learnsOfItWhenItAsks() {
        RaftGroup group = removed.listener(GROUP).group;
        group.execute(() -> group.requestReplication(remaining));
        cluster.runUntil("the replica learns of its removal", 1_000, this::knowsOfRemoval);
    }

    @Test
    void learnsOfItWhenTheLeaderAddsItAsAnObserver() {
        leader.running().addObserver(GROUP, removed.replica);
        cluster.runUntil("the replica learns of its removal", 1_000, this::knowsOfRemoval);
    }
}
