package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CatchUpThrottleTest {

    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final RaftSettings SMALL = TestSettings.of("append=256 in-flight=1024 cache=256");
    private static final String RECORD = "x".repeat(100);

    /** Applies to every peer, and refills only when the test or the host says so. */
    private static final class Budget implements CatchUpThrottle {
        long bytes = -1;

        @Override
        public boolean appliesTo(RaftGroupId group, ReplicaId learner) {
            return true;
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
    void voterIsNeverThrottled() {
        cluster.boot(lagging);
        cluster.runUntil("the voter catches up without any budget", 5_000, () -> copied() == 300);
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
    void newWritesDoNotIncreaseTheLagOfALearner() {
        restartAsLearner();
        produce(200);
        cluster.run(500);
        assertTrue(copied() >= 195 && copied() <= 205, copied() + " records were copied");
    }
}
