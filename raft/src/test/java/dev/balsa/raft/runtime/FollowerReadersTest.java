package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what a follower with readers learns from its leader. Each test starts with a quiescent group. */
class FollowerReadersTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, RaftSettings.DEFAULT);
    private final Broker leader = cluster.brokers.get(0);
    private final Broker follower = cluster.brokers.get(1);
    private final Broker other = cluster.brokers.get(2);

    @BeforeEach
    void start() {
        cluster.usesSessions = true;
        cluster.preferredLeader = 1;
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        awaitQuiescence();
    }

    private void awaitQuiescence() {
        cluster.runUntil(
                "the group is quiescent",
                20_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> broker.running().quiescentReplicas() == 1));
    }

    private void setHasReaders(boolean hasReaders) {
        RaftGroup group = follower.listener(GROUP).group;
        group.execute(() -> group.setHasReaders(hasReaders));
        cluster.run(5);
    }

    private void write(String text) {
        cluster.propose(leader, GROUP, 1, text);
        cluster.run(10);
    }

    private OptionalLong leaderCommitIndex() {
        return follower.listener(GROUP).group.leaderCommitIndex(cluster.nowNanos);
    }

    @Test
    void onlyFollowersWithReadersLearnOfACommitAtOnce() {
        setHasReaders(true);
        assertEquals(1, leader.running().quiescentReplicas());
        write("a");
        assertEquals(List.of("a"), follower.listener(GROUP).texts());
        assertEquals(List.of(), other.listener(GROUP).texts());

        awaitQuiescence();
        setHasReaders(false);
        write("b");
        assertEquals(List.of("a"), follower.listener(GROUP).texts());
    }

    @Test
    void firstReaderLearnsOfAnEarlierCommit() {
        write("a");
        assertEquals(List.of(), follower.listener(GROUP).texts());
        setHasReaders(true);
        assertEquals(List.of("a"), follower.listener(GROUP).texts());
    }

    @Test
    void followerThatGetsOnlyHeartbeatsKnowsThatItLags() {
        setHasReaders(true);
        cluster.dropped = message ->
                message.to().equals(follower.replica) && message.message() instanceof RaftMessage.AppendEntries;
        write("a");
        cluster.run(500);
        assertEquals(OptionalLong.of(2), leaderCommitIndex());
        assertEquals(1, follower.listener(GROUP).group.status().commitIndex());
    }

    @Test
    void followerWhoseResponsesAreLostKnowsThatItLags() {
        cluster.dropped = message -> message.from().equals(follower.replica)
                || (message.to().equals(follower.replica) && message.message() instanceof RaftMessage.AppendEntries);
        setHasReaders(true);
        write("a");
        cluster.run(100);
        assertTrue(leaderCommitIndex().orElseThrow() > 1);
        cluster.runUntil(
                "the follower is unfit", 2_000, () -> leaderCommitIndex().isEmpty());
        assertEquals(1, follower.listener(GROUP).group.status().commitIndex());
    }

    @Test
    void pingsKeepAFollowerFitUntilItIsCutOff() {
        for (int ms = 0; ms < 5_000; ms++) {
            cluster.step();
            assertTrue(leaderCommitIndex().isPresent());
        }
        cluster.dropped = message -> message.to().equals(follower.replica);
        cluster.runUntil(
                "the follower is unfit", 1_000, () -> leaderCommitIndex().isEmpty());
    }

    @Test
    void corruptFollowerIsUnfit() {
        follower.store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.AVAILABLE, true, false));
        follower.running().wakeListeners();
        cluster.runUntil(
                "the follower is unfit", 1_000, () -> leaderCommitIndex().isEmpty());
    }

    @Test
    void demotedFollowerIsUnfit() {
        cluster.changeMembership(
                leader, GROUP, new Configuration(List.of(leader.replica, other.replica), List.of(follower.replica)));
        cluster.runUntil("the follower is unfit", 100, () -> leaderCommitIndex().isEmpty());
    }

    @Test
    void pausedFollowerIsUnfitBeforeItsNextTick() {
        follower.isPaused = true;
        cluster.run(1_000);
        assertFalse(leaderCommitIndex().isPresent());
    }
}
