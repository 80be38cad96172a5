package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CatchUpThrottleTest {

    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final RaftSettings SMALL = TestSettings.of("append=256 in-flight=1024 cache=256");
    private static final String RECORD = "x".repeat(100);

    /** Applies to every peer, and refills only when the test or the host says so. */
    private static final class Budget implements CatchUpThrottle {
        long bytes = -1;
        boolean isMove = true;

        @Override
        public boolean appliesTo(RaftGroupId group, ReplicaId learner) {
            return isMove;
        }

        @Override
        public boolean isMoveTarget(RaftGroupId group, ReplicaId replica) {
            return isMove;
        }

        @Override
        public boolean tryAcquire(int wanted) {
            boolean isGranted = bytes >= 0;
            bytes -= isGranted ? wanted : 0;
            return isGranted;
        }

        @Override
        public void release(long released) {
            bytes += released;
        }
    }

    private final Budget budget = new Budget();
    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, SMALL);
    private final TestCluster.Broker leader;
    private final TestCluster.Broker lagging;

    CatchUpThrottleTest() {
        cluster.throttle = budget;
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        leader = cluster.awaitLeader(GROUP);
        lagging = cluster.brokers.get(leader.id % 3);
        cluster.kill(lagging);
        produce(300);
    }

    private void produce(int count) {
        for (int i = 0; i < count; i++) {
            cluster.propose(leader, GROUP, i, RECORD);
            cluster.run(10);
        }
    }

    private void restartAsLearner() {
        RaftGroup group = leader.listener(GROUP).group;
        List<ReplicaId> voters = group.status().configuration().voters().stream()
                .filter(voter -> !voter.equals(lagging.replica))
                .toList();
        cluster.changeMembership(leader, GROUP, new Configuration(voters, List.of(lagging.replica)));
        cluster.boot(lagging);
        cluster.run(2_000);
    }

    private int copied() {
        return lagging.listener(GROUP).texts().size();
    }

    @Test
    void moveYieldsToWritesButDoesNotFallFurtherBehind() {
        budget.bytes = 0;
        restartAsLearner();
        int before = copied();
        leader.store.log(GROUP).shouldCatchUpYield = true;
        budget.bytes = Integer.MAX_VALUE;
        cluster.run(1_000);
        assertEquals(before, copied());
        produce(100);
        cluster.run(1_000);
        assertEquals(before + 100, copied(), 5);
        leader.store.log(GROUP).shouldCatchUpYield = false;
        cluster.runUntil("the move ends", 5_000, () -> copied() == 400);
    }

    @Test
    void voterIsNeverThrottled() {
        leader.store.log(GROUP).shouldCatchUpYield = true;
        cluster.boot(lagging);
        cluster.runUntil("the voter catches up without any budget", 5_000, () -> copied() == 300);
    }

    @Test
    void newLeaderDoesNotCountAVoterThatIsStillCatchingUp() {
        TestCluster.Broker successor = cluster.brokers.get(lagging.id % 3);
        cluster.kill(leader);
        cluster.boot(lagging);
        cluster.runUntil("the voter has begun to catch up", 10_000, () -> storedAfterElection(successor) > 20);
        cluster.lost = frame -> frame.to() == lagging.id;
        cluster.run(100);

        assertTrue(storedAfterElection(successor) < 200);
        assertEquals(
                1,
                Objects.requireNonNull(successor.running().replicaStats().get(GROUP))
                        .inSyncVoters());
    }

    private long storedAfterElection(TestCluster.Broker successor) {
        return successor.listener(GROUP).group.peers().stream()
                .filter(peer -> peer.replica().equals(lagging.replica))
                .mapToLong(PeerStatus::matchIndex)
                .sum();
    }

    @Test
    void learnerReceivesWhatTheBudgetAllows() {
        restartAsLearner();
        assertEquals(0, copied());

        budget.bytes += 100L * RECORD.length();
        cluster.run(2_000);
        assertTrue(copied() > 50 && copied() <= 103, copied() + " records were copied");

        budget.bytes += 1 << 20;
        cluster.runUntil("the learner catches up", 5_000, () -> copied() == 300);
    }

    @Test
    void replacementOfALostDiskNeverYields() {
        budget.isMove = false;
        leader.store.log(GROUP).shouldCatchUpYield = true;
        restartAsLearner();
        cluster.runUntil("the learner catches up", 5_000, () -> copied() == 300);
    }

    @Test
    void newWritesDoNotIncreaseTheLagOfALearner() {
        restartAsLearner();
        produce(200);
        cluster.run(500);
        assertTrue(copied() >= 195 && copied() <= 205, copied() + " records were copied");
    }

    @Test
    void writesAddToTheBudgetOnlyWhileALearnerCatchesUp() {
        budget.bytes = 1 << 20;
        restartAsLearner();
        assertEquals(300, copied());
        long before = budget.bytes;
        produce(5);
        assertEquals(before, budget.bytes);
    }

    @Test
    void copiesOfAMoveMayYieldWhileItGainsOnTheLeader() {
        budget.bytes = 1 << 20;
        restartAsLearner();
        assertTrue(lagging.store.log(GROUP).copiesMayYield.contains(true));
    }

    @Test
    void snapshotOfALearnerUsesTheBudget() {
        cluster.brokers.forEach(broker -> broker.snapshots.put(GROUP, new TestSnapshots()));
        cluster.brokers.stream().filter(broker -> broker != lagging).forEach(cluster::kill);
        cluster.preferredLeader = leader.id;
        cluster.brokers.stream().filter(broker -> broker != lagging).forEach(cluster::boot);
        cluster.awaitLeader(GROUP);
        cluster.run(100);
        leader.snapshots.get(GROUP).flush();
        leader.store.removeUpTo(GROUP, leader.store.log(GROUP).storedIndex());
        restartAsLearner();
        assertEquals(List.of(), lagging.snapshots.get(GROUP).calls);

        budget.bytes = 1 << 20;
        cluster.runUntil("the learner has the snapshot", 1_000, () -> copied() == 300);
        assertEquals((1 << 20) - (300 * 101 - 1), budget.bytes);
    }
}
