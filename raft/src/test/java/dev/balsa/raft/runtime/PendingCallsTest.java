package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests that reads, leadership transfers and membership changes on a host complete exactly once. */
class PendingCallsTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = TestCluster.ofThree(1, 1);
    private final List<String> results = new ArrayList<>();
    private final TestCluster.Broker leader = cluster.awaitLeader(GROUP);
    private final TestCluster.Broker other = cluster.brokers.get(leader.id % 3);

    private static RaftGroup group(TestCluster.Broker broker) {
        return broker.listener(GROUP).group;
    }

    private void read(TestCluster.Broker broker) {
        group(broker)
                .execute(() -> group(broker).readIndex(new ReadCallback() {
                    @Override
                    public void onReady(long index) {
                        results.add("read " + index);
                    }

                    @Override
                    public void onFailed(RejectReason reason) {
                        results.add("no read " + reason);
                    }
                }));
    }

    private void transfer(TestCluster.Broker broker, ReplicaId target) {
        group(broker)
                .execute(() -> group(broker).transfer(target, CampaignReason.OPERATOR, new TransferCallback() {
                    @Override
                    public void onTransferred(int term) {
                        results.add("transferred");
                    }

                    @Override
                    public void onFailed(TransferFailure reason) {
                        results.add("no transfer " + reason);
                    }
                }));
    }

    private void change(TestCluster.Broker broker, List<ReplicaId> voters, List<ReplicaId> learners) {
        Configuration proposed = new Configuration(voters, learners);
        group(broker)
                .execute(() -> group(broker).changeMembership(proposed, new ChangeCallback() {
                    @Override
                    public void onCommitted(long index) {
                        results.add("changed");
                    }

                    @Override
                    public void onRejected(ChangeRejectReason reason) {
                        results.add("no change " + reason);
                    }

                    @Override
                    public void onUnknownOutcome() {
                        results.add("change unknown");
                    }
                }));
    }

    private void awaitResults(String... expected) {
        cluster.runUntil(List.of(expected) + " after " + results, 5_000, () -> results.equals(List.of(expected)));
    }

    private List<ReplicaId> all() {
        return cluster.brokers.stream().map(broker -> broker.replica).toList();
    }

    private List<ReplicaId> without(TestCluster.Broker broker) {
        return all().stream().filter(replica -> !replica.equals(broker.replica)).toList();
    }

    @Test
    void aReadIsConfirmedWithinARoundTrip() {
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(50);
        long committed = group(leader).status().commitIndex();
        read(leader);
        read(leader);
        cluster.run(8);
        assertEquals(List.of("read " + committed, "read " + committed), results);
        read(other);
        cluster.step();
        assertEquals("no read NOT_LEADER", results.getLast());
    }

    @Test
    void readFailsOnIsolatedLeader() {
        cluster.lost = frame -> frame.from() == leader.id || frame.to() == leader.id;
        read(leader);
        awaitResults("no read NOT_LEADER");
    }

    @Test
    void transfersLeadershipToTarget() {
        cluster.propose(leader, GROUP, 1, "a");
        transfer(leader, other.replica);
        awaitResults("transferred");
        cluster.runUntil("the target leads", 200, () -> Objects.equals(cluster.leader(GROUP), other));
        cluster.propose(other, GROUP, 2, "b");
        cluster.runUntil(
                "all have both",
                1_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> broker.listener(GROUP).texts().equals(List.of("a", "b"))));
    }

    @Test
    void rejectsProposalsDuringTransfer() {
        cluster.lost = frame -> frame.to() == other.id || frame.from() == other.id;
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(10);
        transfer(leader, other.replica);
        cluster.propose(leader, GROUP, 2, "b");
        cluster.run(10);
        assertEquals(RejectReason.TRANSFERRING, leader.listener(GROUP).rejected.get(2L));
        awaitResults("no transfer TIMED_OUT");
        cluster.propose(leader, GROUP, 3, "c");
        cluster.run(10);
        assertTrue(leader.listener(GROUP).proposed.containsKey(3L));
    }

    @Test
    void aVoterLeavesAndComesBackAsALearner() {
        change(leader, without(other), List.of());
        awaitResults("changed");
        results.clear();
        change(leader, without(other), List.of(other.replica));
        awaitResults("changed");
        results.clear();
        change(leader, all(), List.of());
        awaitResults("no change NOT_CAUGHT_UP");
        results.clear();
        cluster.runUntil(
                "learner catches up",
                1_000,
                () -> group(leader).peers().stream().allMatch(PeerStatus::isCaughtUp));
        change(leader, all(), List.of());
        awaitResults("changed");
        assertEquals(
                all().size(), group(leader).status().configuration().voters().size());
    }

    @Test
    void aLeaderRemovesItself() {
        change(leader, without(leader), List.of());
        awaitResults("changed");
        cluster.runUntil("new leader", 200, () -> cluster.leader(GROUP) != null);
        assertNotEquals(leader, cluster.leader(GROUP));
    }

    @Test
    void changeOutcomeIsUnknownAfterLeadershipLoss() {
        cluster.lost = frame -> frame.from() == leader.id || frame.to() == leader.id;
        change(leader, without(other), List.of());
        awaitResults("change unknown");
    }

    @Test
    void reportsRejectReasons() {
        change(leader, all(), List.of());
        change(other, without(other), List.of());
        transfer(leader, leader.replica);
        transfer(other, leader.replica);
        awaitResults(
                "no change NOT_ONE_REPLICA",
                "no transfer NO_SUCH_TARGET",
                "no change NOT_LEADER",
                "no transfer NOT_LEADER");
    }

    @Test
    void haltAndStopCompleteAllCalls() {
        cluster.lost = frame -> frame.from() == leader.id || frame.to() == leader.id;
        read(leader);
        transfer(leader, other.replica);
        cluster.step();
        assertEquals(List.of(), results);
        leader.store.fail("gone");
        cluster.step();
        assertEquals(List.of("no read HALTED", "no transfer HALTED"), results);
        results.clear();
        read(other);
        change(other, all(), List.of());
        other.running().stop(GROUP, () -> results.add("stopped"));
        cluster.step();
        assertTrue(results.contains("stopped"), results::toString);
        assertEquals(3, results.size(), results::toString);
    }
}
