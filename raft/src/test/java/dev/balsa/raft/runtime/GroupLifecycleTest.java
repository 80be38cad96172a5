package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Agreement;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a hosted group starts, halts and stops. Its files may be deleted as soon as it has stopped. */
class GroupLifecycleTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final TestCluster cluster = new TestCluster(
            1, 3, HostSettings.DEFAULT.withLoops(2), TestSettings.of("append=64 in-flight=256 cache=0"));
    private final List<String> outcomes = new ArrayList<>();
    private final Calls calls = new Calls();
    private final Broker leader = cluster.brokers.getFirst();
    private final Broker follower = cluster.brokers.get(1);
    private final Broker third = cluster.brokers.get(2);
    private int stops;

    private final class Calls implements ReadCallback, TransferCallback, ChangeCallback {
        @Override
        public void onReady(long index) {
            outcomes.add("read");
        }

        @Override
        public void onFailed(RejectReason reason) {
            outcomes.add("read " + reason);
        }

        @Override
        public void onTransferred(int term) {
            outcomes.add("transferred");
        }

        @Override
        public void onFailed(TransferFailure reason) {
            outcomes.add("transfer " + reason);
        }

        @Override
        public void onCommitted(long index) {
            outcomes.add("changed");
        }

        @Override
        public void onRejected(ChangeRejectReason reason) {
            outcomes.add("change " + reason);
        }

        @Override
        public void onUnknownOutcome() {
            outcomes.add("change unknown");
        }
    }

    GroupLifecycleTest() {
        cluster.preferredLeader = leader.id;
        cluster.isTraced = false;
        cluster.createGroups(1);
        cluster.brokers.forEach(cluster::boot);
        cluster.awaitLeader(GROUP);
    }

    private static RaftGroup group(Broker broker) {
        return broker.listener(GROUP).group;
    }

    private void produce(int count) {
        for (int i = 0; i < count; i++) {
            cluster.propose(leader, GROUP, i, "x".repeat(40));
        }
        cluster.run(200);
    }

    private void stop(Broker broker) {
        broker.running().stop(GROUP, () -> stops++);
        cluster.run(10);
    }

    private static void halt(Broker broker) {
        group(broker).execute(() -> {
            throw new IllegalStateException("injected");
        });
    }

    private void assertStopAwaitsBlockingIo(Broker broker) {
        cluster.runUntil("a read starts", 1_000, () -> !broker.blockingIo.isEmpty());
        stop(broker);
        assertEquals(0, stops);
        broker.isBlockingIoPaused = false;
        cluster.step();
        assertEquals(1, stops);
    }

    @Test
    void stopAwaitsAWrite() {
        leader.isDiskStalled = true;
        produce(1);
        stop(leader);
        assertEquals(0, stops);
        leader.isDiskStalled = false;
        cluster.step();
        assertEquals(1, stops);
    }

    @Test
    void stopAwaitsAReadForAPeer() {
        cluster.kill(follower);
        produce(10);
        leader.isBlockingIoPaused = true;
        cluster.boot(follower);
        assertStopAwaitsBlockingIo(leader);
    }

    @Test
    void stopAwaitsAReadForTheListener() {
        produce(10);
        cluster.kill(follower);
        follower.isBlockingIoPaused = true;
        cluster.boot(follower);
        assertStopAwaitsBlockingIo(follower);
    }

    @Test
    void stoppedGroupGetsNoMessagesAndCanStartAgain() {
        cluster.run(20);
        TestListener stopped = follower.listener(GROUP);
        stop(follower);
        assertEquals(1, stops);
        stopped.calls.clear();
        produce(1);
        assertEquals(List.of(), stopped.calls);
        assertTrue(follower.running().droppedMessages() > 0);

        cluster.start(follower, follower.store.log(GROUP));
        cluster.step();
        assertEquals("role FOLLOWER 1", follower.listener(GROUP).calls.getFirst());
        cluster.run(300);
        assertEquals(1, follower.listener(GROUP).texts().size());
        assertEquals(1, stops);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pendingCallsEndOnce(boolean haltsFirst) {
        cluster.lost = _ -> true;
        RaftGroup group = group(leader);
        group.changeMembership(Configuration.ofVoters(List.of(leader.replica, follower.replica)), calls);
        group.readIndex(calls);
        group.transfer(follower.replica, CampaignReason.OPERATOR, calls);
        cluster.run(10);
        if (haltsFirst) {
            halt(leader);
            cluster.step();
        } else {
            stop(leader);
        }
        assertEquals(
                List.of("change unknown", "read HALTED", "transfer HALTED"),
                outcomes.stream().sorted().toList());

        outcomes.clear();
        group.changeMembership(Configuration.ofVoters(List.of(leader.replica)), calls);
        group.readIndex(calls);
        assertEquals(List.of("change unknown", "read HALTED"), outcomes);
    }

    @Test
    void haltIsReportedOnceWithItsCauseAndTheLastCommittedEntry() {
        List<Halt> halts = new ArrayList<>();
        leader.running().addHaltListener(halts::add);
        produce(2);
        assertNull(group(leader).haltReason());
        halt(leader);
        halt(leader);
        cluster.step();

        String reason = "the state machine failed: java.lang.IllegalStateException: injected";
        assertEquals(
                List.of(new Halt(leader.store.log(GROUP), reason, new EntryId(3, 1), /* hasDiverged= */ false)), halts);
        assertEquals(reason, group(leader).haltReason());
        assertEquals(Role.HALTED, leader.listener(GROUP).lastRole.role());
        assertFalse(group(leader).mayServeReads(cluster.nowNanos));
    }

    @Test
    void haltDiscardsTheEffectsOfItsIteration() {
        cluster.run(20);
        leader.sent.clear();
        cluster.propose(leader, GROUP, 1, "a");
        halt(leader);
        cluster.run(10);
        assertEquals(List.of(), leader.sent);
        assertEquals(1, leader.store.log(GROUP).durable().size());
    }

    @Test
    void failureOfTheCoreHaltsTheReplica() {
        group(leader).propose(1, List.of());
        cluster.step();
        assertTrue(group(leader).haltReason().startsWith("the consensus core failed on a proposal"));
    }

    @Test
    void groupThatStartsAfterTheStoreHasFailedHalts() {
        stop(follower);
        follower.store.fail("broken");
        cluster.start(follower, follower.store.log(GROUP));
        cluster.step();
        assertEquals("storage failed: the log store has failed", group(follower).haltReason());
    }

    @Test
    void knowsWhichEntriesAreCommitted() {
        produce(4);
        leader.store.removeUpTo(GROUP, 3);
        cluster.lost = _ -> true;
        produce(1);

        RaftGroup group = group(leader);
        assertEquals(Agreement.MATCHES, group.compareCommitted(new EntryId(5, 1)));
        assertEquals(Agreement.AHEAD, group.compareCommitted(new EntryId(6, 1)));
        assertEquals(1, group.inMemory(6, 6, 1).size());
    }

    @Test
    void forcedQuorumNeedsAnInspection() {
        cluster.kill(leader);
        cluster.kill(third);
        cluster.run(500);
        MultiRaftHost host = follower.running();
        var inspected = host.inspect();
        cluster.step();
        EntryId last = inspected.resultNow().getFirst().tail().last();

        host.forceQuorum(new RaftGroupId(9), new Input.ForceQuorum(last, 50, List.of(), List.of(), List.of()));
        host.forceQuorum(GROUP, new Input.ForceQuorum(last, 100, List.of(), List.of(), List.of()));
        assertSame(follower, cluster.awaitLeader(GROUP));
        assertEquals(101, group(follower).status().term());
    }

    @Test
    void lostMessagesAreSentAgainOnlyToTheUnreachableBroker() {
        cluster.run(20);
        leader.running().onUnreachable(follower.id);
        cluster.step();
        assertEquals(
                List.of(false, true),
                group(leader).peers().stream().map(PeerStatus::isReplicating).toList());
    }

    @Test
    void frameIsProcessedOnceAllOfItsLoopsHaveReadIt() {
        var hello = new RaftMessage.ObserverHello(0, 0, 0);
        var forOneLoop = new GroupMessage(new RaftGroupId(8), follower.replica, leader.replica, hello);
        var forTheOther = new GroupMessage(new RaftGroupId(9), follower.replica, leader.replica, hello);
        MultiRaftHost host = leader.running();
        List<Long> dropped = new ArrayList<>();
        host.onMessages(List.of(forOneLoop, forTheOther), () -> dropped.add(host.droppedMessages()));
        cluster.step();
        host.onMessages(List.of(forOneLoop), () -> dropped.add(host.droppedMessages()));
        cluster.step();
        assertEquals(List.of(2L, 3L), dropped);
    }

    @Test
    void taskOfALoopExecutorRunsAfterTheEffectsOfEarlierEvents() {
        MultiRaftHost host = leader.running();
        List<Integer> proposed = new ArrayList<>();
        cluster.propose(leader, GROUP, 1, "a");
        host.loopExecutors()
                .get(host.loopNumber(GROUP))
                .execute(() -> proposed.add(leader.listener(GROUP).proposed.size()));
        cluster.step();
        assertEquals(List.of(1), proposed);
    }

    @Test
    void largeEntryIsAdmittedOnlyIfTheDiskHasRoomForIt() {
        DiskState full = new DiskState(DiskState.Capacity.FULL, false, false);
        MemoryLogStore.Log log = follower.store.log(GROUP);
        log.onLargeEntry = () -> log.setDiskState(full);
        String large = "x".repeat(Entry.MAX_REGULAR_BYTES + 1);
        cluster.run(20);
        cluster.propose(leader, GROUP, 1, large);
        cluster.run(10);
        assertEquals(1, log.durable().size());
        assertEquals(2, third.store.log(GROUP).durable().size());

        leader.store.log(GROUP).onLargeEntry = () -> leader.store.log(GROUP).setDiskState(full);
        cluster.propose(leader, GROUP, 2, large);
        cluster.step();
        assertEquals(Map.of(2L, RejectReason.DISK_FULL), leader.listener(GROUP).rejected);
    }

    @Test
    void reserveThatRunsOutBetweenTwoTicksIsNotUsed() {
        MemoryLogStore.Log log = follower.store.log(GROUP);
        log.setDiskState(new DiskState(DiskState.Capacity.RESERVE, false, false));
        cluster.run(220);
        log.setDiskState(new DiskState(DiskState.Capacity.FULL, false, false));
        cluster.propose(leader, GROUP, 1, "a", TestEntries.ROLL);
        cluster.run(5);
        assertEquals(1, log.durable().size());
    }

    @Test
    void slowDiskGivesUpTheLeadershipOnlyIfItsLogSaysSo() {
        leader.store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.AVAILABLE, false, true));
        cluster.run(600);
        assertSame(leader, cluster.leader(GROUP));
        leader.store.log(GROUP).yieldsLeadership = true;
        cluster.run(100);
        assertNotSame(leader, cluster.leader(GROUP));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void thirdFailedReadForTheListenerHalts(int failures) {
        produce(10);
        cluster.kill(follower);
        follower.store.log(GROUP).failReads(failures);
        cluster.boot(follower);
        cluster.run(300);
        assertEquals(
                failures < 3
                        ? null
                        : "committed entries from 1 on cannot be read: java.io.IOException: injected read failure",
                group(follower).haltReason());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void thirdFailedReadForAPeerHalts(int failures) {
        cluster.kill(follower);
        produce(10);
        leader.store.log(GROUP).failReads(failures);
        cluster.boot(follower);
        cluster.run(800);
        assertEquals(failures == 3, group(leader).haltReason() != null);
    }

    @Test
    void replayOfMoreGroupsThanReadsAtATimeNeedsNoTick() {
        int groups = HostSettings.DEFAULT.maxBlockingTasks() + 4;
        TestCluster single = new TestCluster(1, 1, HostSettings.DEFAULT, TestSettings.of("cache=0"));
        Broker broker = single.brokers.getFirst();
        single.preferredLeader = broker.id;
        single.createGroups(groups);
        single.boot(broker);
        single.run(150);
        broker.listeners.keySet().forEach(group -> single.propose(broker, group, 1, "a", "b"));
        single.run(10);
        single.kill(broker);
        single.boot(broker);
        single.run(2);
        broker.listeners.values().forEach(listener -> assertEquals(List.of("a", "b"), listener.texts()));
    }

    @Test
    void onlyAReplicaThatKnowsOfItsRemovalRetires() {
        assertFalse(group(third).tryRetire());
        cluster.changeMembership(leader, GROUP, Configuration.ofVoters(List.of(leader.replica, follower.replica)));
        cluster.run(200);
        assertTrue(group(third).tryRetire());

        third.sent.clear();
        cluster.changeMembership(
                leader, GROUP, new Configuration(List.of(leader.replica, follower.replica), List.of(third.replica)));
        cluster.run(500);
        assertEquals(List.of(), third.sent, "it is silent, so no leader promotes it");
        assertTrue(group(third).tryRetire());
    }

    @Test
    void eachStopCompletesOnce() {
        cluster.run(20);
        follower.running().stop(GROUP, () -> stops++);
        stop(follower);
        assertEquals(2, stops);
    }

    @Test
    void followerServesReadsAfterAHeartbeatInItsFirstTick() {
        cluster.run(20);
        cluster.kill(follower);
        cluster.boot(follower);
        cluster.step();
        var heartbeat = new RaftMessage.Heartbeat(1, 1, 1);
        follower.running().onMessages(List.of(new GroupMessage(GROUP, leader.replica, follower.replica, heartbeat)));
        cluster.step();
        assertEquals(OptionalLong.of(1), group(follower).leaderCommitIndex(cluster.nowNanos));
    }
}
