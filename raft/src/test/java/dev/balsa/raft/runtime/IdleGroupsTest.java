package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.RaftGroupId;
import org.junit.jupiter.api.Test;

/** Tests that idle groups skip ticks without missing timeouts. */
class IdleGroupsTest {
    private static final RaftGroupId FIRST = new RaftGroupId(1);
    private static final RaftGroupId LAST = new RaftGroupId(3);
    private static final int TICK_MS = (int) (HostSettings.DEFAULT.tickNanos() / TestCluster.MS);

    private final TestCluster cluster = TestCluster.ofThree(7, 3);

    private TestListener idleFollower(RaftGroupId group) {
        TestCluster.Broker leader = cluster.awaitLeader(group);
        TestListener follower = cluster.brokers.stream()
                .filter(broker -> broker != leader)
                .findFirst()
                .orElseThrow()
                .listener(group);
        follower.isIdle = true;
        cluster.run(20 * TICK_MS);
        return follower;
    }

    @Test
    void idleListenerIsTickedLessOften() {
        TestListener follower = idleFollower(FIRST);
        int before = follower.ticks;
        cluster.run(100 * TICK_MS);
        assertEquals(10, follower.ticks - before, 1);
        follower.isIdle = false;
        cluster.run(10 * TICK_MS);
        before = follower.ticks;
        cluster.run(100 * TICK_MS);
        assertEquals(100, follower.ticks - before, 1);
    }

    @Test
    void anyEventIsFollowedByTick() {
        TestListener follower = idleFollower(FIRST);
        for (int i = 0; i < 20; i++) {
            int before = follower.ticks;
            follower.group.execute(() -> {});
            cluster.run(TICK_MS);
            assertEquals(1, follower.ticks - before);
        }
    }

    @Test
    void tickCountAdvancesWhileIdle() {
        TestListener follower = idleFollower(FIRST);
        long before = follower.group.status().tick();
        for (int i = 1; i <= 50; i++) {
            cluster.run(TICK_MS);
            assertEquals(before + i, follower.group.status().tick());
        }
    }

    @Test
    void idleGroupReplacesUnresponsiveLeader() {
        idleFollower(LAST);
        replaceTheLeaderOfLast();
    }

    private void replaceTheLeaderOfLast() {
        TestCluster.Broker leader = cluster.awaitLeader(LAST);
        leader.isPaused = true;
        cluster.runUntil("another leader", 60 * TICK_MS, () -> {
            TestCluster.Broker next = cluster.leader(LAST);
            return next != null && next != leader;
        });
    }

    @Test
    void stoppingGroupDoesNotAffectOtherTicks() {
        cluster.awaitLeader(FIRST);
        TestListener follower = idleFollower(LAST);
        cluster.brokers.forEach(broker -> broker.running().stop(FIRST, () -> {}));
        int before = follower.ticks;
        cluster.run(100 * TICK_MS);
        assertEquals(10, follower.ticks - before, 1);
        replaceTheLeaderOfLast();
    }
}
