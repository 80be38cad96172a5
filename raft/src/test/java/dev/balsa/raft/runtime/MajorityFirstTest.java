package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.deferral.DeferralLimits;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that small appends reach a majority at once and the others in batches. A round trip takes 2 ms. */
class MajorityFirstTest {
    private static final int ROUND_TRIP_MS = 2;
    private static final RaftGroupId FIRST = new RaftGroupId(1);

    private TestCluster cluster = cluster(3, 1, 20);
    private final List<RaftGroupId> groups = groups(20);
    private long token;

    private static List<RaftGroupId> groups(int count) {
        return LongStream.rangeClosed(1, count).mapToObj(RaftGroupId::new).toList();
    }

    /** Returns a quiescent cluster whose leader has measured its followers. */
    private static TestCluster cluster(int brokers, int leaderId, int groupCount) {
        TestCluster cluster = new TestCluster(1, brokers, HostSettings.DEFAULT, RaftSettings.DEFAULT);
        cluster.usesSessions = true;
        cluster.isTraced = false;
        cluster.preferredLeader = leaderId;
        cluster.createGroups(groupCount);
        cluster.brokers.forEach(cluster::boot);
        cluster.run(2_000);
        Broker leader = cluster.brokers.get(leaderId - 1);
        cluster.propose(leader, FIRST, -1, "first");
        cluster.run(1_000);
        leader.sent.clear();
        return cluster;
    }

    private Broker broker(int id) {
        return cluster.brokers.get(id - 1);
    }

    private void write(int leaderId, RaftGroupId group) {
        cluster.propose(broker(leaderId), group, ++token, "record");
        cluster.step();
    }

    /** Returns the milliseconds from the proposal to its commit. */
    private long commit(RaftGroupId group) {
        RaftGroup leader = broker(1).listener(group).group;
        write(1, group);
        long startNanos = cluster.nowNanos;
        cluster.runUntil(
                "a commit",
                1_000,
                () -> leader.status().commitIndex() == leader.status().lastIndex());
        return (cluster.nowNanos - startNanos) / TestCluster.MS;
    }

    private List<TestCluster.Frame> framesWithEntries(int from, int to) {
        return broker(from).sent.stream()
                .filter(frame -> frame.to() == to)
                .filter(frame -> frame.messages().stream().anyMatch(message -> message.entryCount() > 0))
                .toList();
    }

    private List<Integer> receivers(int leaderId) {
        return cluster.brokers.stream()
                .map(broker -> broker.id)
                .filter(id -> !framesWithEntries(leaderId, id).isEmpty())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"2,1,[2]", "3,1,[2]", "3,2,[3]", "3,3,[1]", "4,4,'[1, 2]'", "5,4,'[1, 5]'", "7,6,'[1, 2, 7]'"})
    void theNextBrokersOnTheRingFormTheMajority(int brokers, int leaderId, String expected) {
        cluster = cluster(brokers, leaderId, 1);
        write(leaderId, FIRST);
        assertEquals(expected, receivers(leaderId).toString());
        cluster.run(10);
        assertEquals(brokers - 1, receivers(leaderId).size(), "the others follow after 10 ms");
    }

    @Test
    void appendsOfManyGroupsShareAFrame() {
        groups.forEach(group -> write(1, group));
        cluster.run(500);
        assertEquals(20, framesWithEntries(1, 2).size());
        assertEquals(3, framesWithEntries(1, 3).size());
        assertEquals(20, broker(1).running().deferredAppends());
        assertEquals(3, broker(1).running().deferredBatches(BatchTrigger.TIME));
        for (RaftGroupId group : groups) {
            assertEquals(
                    broker(1).listener(group).texts(), broker(3).listener(group).texts());
        }
        cluster.brokers.forEach(broker -> assertEquals(0, broker.running().awakeReplicas()));
    }

    @Test
    void commitsDoNotWait() {
        groups.forEach(group -> assertEquals(ROUND_TRIP_MS, commit(group)));
    }

    @Test
    void largeAppendIsSentAtOnceAndAfterTheDeferredOnes() {
        write(1, FIRST);
        cluster.propose(broker(1), FIRST, ++token, "x".repeat(DeferralLimits.MAX_APPEND_BYTES + 1));
        cluster.step();
        List<GroupMessage> sent = framesWithEntries(1, 3).getFirst().messages();
        assertEquals(
                framesWithEntries(1, 2).stream()
                        .map(frame -> frame.messages().getFirst().entryCount())
                        .toList(),
                sent.stream().map(GroupMessage::entryCount).toList());
    }

    @Test
    void batchIsBoundedInAppendsAndBytes() {
        for (int i = 0; i < DeferralLimits.MAX_BATCH_APPENDS; i++) {
            cluster.propose(broker(1), groups.get(i % groups.size()), ++token, "record");
        }
        cluster.step();
        assertEquals(1, broker(1).running().deferredBatches(BatchTrigger.SIZE));
        cluster.run(100);
        groups.forEach(group -> cluster.propose(broker(1), group, ++token, "x".repeat(7_000)));
        cluster.step();
        assertEquals(2, broker(1).running().deferredBatches(BatchTrigger.SIZE));
    }

    @ParameterizedTest
    @CsvSource({"0", "300"})
    void frozenFollowerDelaysOneCommit(int pauseMs) {
        broker(2).isPaused = true;
        assertEquals(4 + ROUND_TRIP_MS, commit(FIRST));
        for (RaftGroupId group : groups.reversed()) {
            cluster.run(pauseMs);
            assertEquals(ROUND_TRIP_MS, commit(group));
        }
    }

    @Test
    void slowFollowerDelaysOneCommitAndGetsItsTurnBack() {
        for (RaftGroupId group : groups) {
            broker(2).isDiskStalled = true;
            assertEquals(group.equals(FIRST) ? 4 + ROUND_TRIP_MS : ROUND_TRIP_MS, commit(group));
            cluster.run(20);
            broker(2).isDiskStalled = false;
            cluster.run(100);
        }
        for (RaftGroupId group : groups) {
            commit(group);
            cluster.run(20);
        }
        broker(1).sent.clear();
        write(1, FIRST);
        assertEquals(List.of(2), receivers(1));
    }

    @Test
    void slightlySlowerFollowerLosesItsTurn() {
        for (RaftGroupId group : groups) {
            broker(2).isDiskStalled = true;
            write(1, group);
            cluster.step();
            broker(2).isDiskStalled = false;
            cluster.run(20);
        }
        broker(1).sent.clear();
        write(1, FIRST);
        assertEquals(List.of(3), receivers(1));
    }

    @Test
    void leadersSlowDiskDelaysOneCommit() {
        broker(1).isDiskStalled = true;
        assertEquals(4 + ROUND_TRIP_MS, commit(FIRST));
        groups.reversed().forEach(group -> assertEquals(ROUND_TRIP_MS, commit(group)));
    }

    @Test
    void followerThatFailsInOneGroupDelaysOneOfItsCommits() {
        cluster.dropped =
                message -> message.group().equals(FIRST) && message.to().brokerId() == 2 && message.entryCount() > 0;
        assertEquals(4 + ROUND_TRIP_MS, commit(FIRST));
        for (RaftGroupId other : groups.subList(1, groups.size())) {
            commit(other);
            cluster.run(20);
        }
        assertEquals(ROUND_TRIP_MS, commit(FIRST));
    }

    @Test
    void followerWithReadersTakesTheTurn() {
        RaftGroup follower = broker(3).listener(FIRST).group;
        follower.execute(() -> follower.setHasReaders(true));
        commit(FIRST);
        cluster.run(100);
        broker(1).sent.clear();
        write(1, FIRST);
        assertEquals(List.of(3), receivers(1));
    }

    @Test
    void transferDoesNotWaitForDeferredAppends() {
        write(1, FIRST);
        RaftGroup leader = broker(1).listener(FIRST).group;
        leader.execute(() -> leader.transfer(broker(3).replica, CampaignReason.BALANCING, new TransferCallback() {
            @Override
            public void onTransferred(int term) {}

            @Override
            public void onFailed(TransferFailure reason) {}
        }));
        cluster.step();
        assertEquals(List.of(2, 3), receivers(1));
    }

    @Test
    void shutdownSendsDeferredAppends() {
        write(1, FIRST);
        broker(1).running().close();
        assertEquals(List.of(2, 3), receivers(1));
    }

    /** Leader balancing looks at a fixed phase of the heartbeat interval, and would otherwise never find its target. */
    @Test
    void deferredFollowerOfABusyGroupIsCaughtUp() {
        for (int i = 0; i < 1_000; i++) {
            write(1, FIRST);
            assertTrue(broker(1).listener(FIRST).group.peers().stream().allMatch(PeerStatus::isCaughtUp), i + " ms");
        }
        assertTrue(broker(1).running().deferredAppends() > 900);
    }

    /** The rejected pre-vote is one more message, and the first commit needs a round trip for the missing entry. */
    @ParameterizedTest
    @CsvSource({"3,true", "3,false", "5,true", "5,false"})
    void shorterLogOfTheFirstSuccessorCostsNoTimeout(int brokers, boolean isKilled) {
        long equalMs = failoverMs(brokers, isKilled, false);
        long shorterMs = failoverMs(brokers, isKilled, true);
        assertTrue(shorterMs <= equalMs + 1 + ROUND_TRIP_MS, shorterMs + " ms instead of " + equalMs);
    }

    private long failoverMs(int brokers, boolean isKilled, boolean isShorter) {
        cluster = new TestCluster(1, brokers, HostSettings.DEFAULT, RaftSettings.DEFAULT);
        cluster.usesSessions = true;
        cluster.preferredLeader = 1;
        // The last broker is the first successor, and the last on the ring.
        cluster.createGroup(FIRST, cluster.brokers.reversed());
        cluster.brokers.forEach(cluster::boot);
        cluster.run(2_000);
        commit(FIRST);
        cluster.run(1_000);
        commit(FIRST);
        cluster.run(isShorter ? 0 : 12);
        long lastIndex = broker(2).listener(FIRST).group.status().lastIndex();
        assertEquals(isShorter, broker(brokers).listener(FIRST).group.status().lastIndex() < lastIndex);
        if (isKilled) {
            cluster.kill(broker(1));
        } else {
            broker(1).isPaused = true;
        }
        cluster.run(isShorter ? 12 : 0);
        long startNanos = cluster.nowNanos;
        cluster.awaitLeader(FIRST);
        return (cluster.nowNanos - startNanos) / TestCluster.MS;
    }
}
