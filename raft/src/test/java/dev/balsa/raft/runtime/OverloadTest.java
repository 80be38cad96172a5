package dev.balsa.raft.runtime;

import static dev.balsa.raft.runtime.TestCluster.MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.SkippedForMutants;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests event loops that have more work than CPU time. */
class OverloadTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    /** Five heartbeats per election timeout, as for the partitions of a broker. */
    private static final RaftSettings RAFT = TestSettings.of("heartbeat=4");

    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, RAFT);
    private final Broker leader = cluster.brokers.get(0);
    private final Broker follower = cluster.brokers.get(1);

    private void start(int groups) {
        start(groups, leader.id);
    }

    private void start(int groups, int preferredLeader) {
        cluster.usesSessions = true;
        cluster.isTraced = false;
        cluster.preferredLeader = preferredLeader;
        cluster.createGroups(groups);
        cluster.brokers.forEach(cluster::boot);
        awaitQuiescence(groups);
    }

    private void awaitQuiescence(int groups) {
        cluster.runUntil(
                "all replicas are quiescent",
                60_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> broker.running().quiescentReplicas() == groups));
    }

    private long roleChanges() {
        return cluster.brokers.stream()
                .flatMap(broker -> broker.listeners.values().stream())
                .flatMap(listener -> listener.calls.stream())
                .filter(call -> call.startsWith("role"))
                .count();
    }

    private static void occupy(Broker broker, int tasks, long nanosEach) {
        for (int i = 0; i < tasks; i++) {
            broker.running().onMessages(List.of(), () -> broker.busyNanos += nanosEach);
        }
    }

    @Test
    void backlogIsNotMistakenForSilenceAndHeartbeatsContinue() {
        start(5);
        long before = roleChanges();
        cluster.propose(leader, GROUP, 1, "a");
        occupy(leader, 1_300, MS);
        cluster.run(6_000);
        assertEquals(before, roleChanges());
        assertEquals(List.of("a"), follower.listener(GROUP).texts());
    }

    @Test
    void longBacklogKeepsFollowersAsleepButExtendsNoLease() {
        start(5);
        long before = roleChanges();
        occupy(leader, 8_000, MS);
        cluster.run(7_000);
        assertFalse(leader.listener(GROUP).group.mayServeReads(cluster.nowNanos));
        cluster.run(3_000);
        assertTrue(leader.listener(GROUP).group.mayServeReads(cluster.nowNanos));
        assertEquals(before, roleChanges());
    }

    /** One iteration's entries take three election timeouts to send. */
    @Test
    void pingsContinueWhileManyEntriesAreSent() {
        start(50);
        long before = roleChanges();
        String[] texts = IntStream.range(0, 10).mapToObj(Integer::toString).toArray(String[]::new);
        cluster.nanosPerSentEntry = 3 * MS;
        leader.sent.clear();

        leader.listeners.keySet().forEach(group -> cluster.propose(leader, group, 1, texts));
        cluster.run(6_000);

        assertEquals(before, roleChanges());
        assertTrue(follower.listeners.values().stream()
                .allMatch(listener -> listener.texts().equals(List.of(texts))));
        List<Long> pingNanos = leader.sent.stream()
                .filter(frame -> frame.to() == follower.id
                        && frame.messages().stream().anyMatch(each -> each.message() instanceof RaftMessage.Ping))
                .map(TestCluster.Frame::atNanos)
                .toList();
        for (int i = 1; i < pingNanos.size(); i++) {
            assertTrue(pingNanos.get(i) - pingNanos.get(i - 1) < 900 * MS, pingNanos::toString);
        }
    }

    /** The heartbeats of all groups would need four times the CPU time of each broker. */
    @Test
    @SkippedForMutants
    void burstOfWritesToIdleGroupsCausesNoElection() {
        start(750, 0);
        long before = roleChanges();
        writeToAllWithoutEnoughCpu(750);
        assertEquals(before, roleChanges());
        assertTrue(follower.listeners.values().stream()
                .allMatch(listener -> listener.texts().equals(List.of("a"))));
    }

    /** The heartbeats would need twice the leader's CPU time. Its followers have half the load and tick faster. */
    @Test
    void overloadOfOneLeaderCausesNoElection() {
        start(250);
        long before = roleChanges();
        writeToAllWithoutEnoughCpu(250);
        assertEquals(before, roleChanges());
    }

    @Test
    void pingsDoNotWaitBehindTheBacklogOfFollowers() {
        start(5);
        long before = roleChanges();
        cluster.brokers.subList(1, 3).forEach(broker -> occupy(broker, 4_000, MS));
        cluster.run(3_000);
        assertTrue(leader.listener(GROUP).group.mayServeReads(cluster.nowNanos));
        assertEquals(before, roleChanges());
    }

    /** The brokers take turns on a busy host, and in the end the leader misses several turns. */
    @Test
    void brokersThatArePausedThemselvesGiveTheirPeersMoreTime() {
        start(5);
        long before = roleChanges();
        for (int turn = 0; turn < 30; turn++) {
            for (Broker broker : cluster.brokers) {
                broker.isPaused = broker.id != 1 + turn % 3;
            }
            cluster.propose(leader, GROUP, turn, "a");
            cluster.run(300);
        }
        cluster.brokers.forEach(broker -> broker.isPaused = broker == leader);
        cluster.run(1_500);
        leader.isPaused = false;
        cluster.run(3_000);
        assertEquals(before, roleChanges());
    }

    @Test
    @SkippedForMutants
    void saturatedSurvivorsElectEachLostLeaderOnce() {
        int groups = 600;
        start(groups);
        leader.listeners.keySet().forEach(group -> cluster.propose(leader, group, 1, "a"));
        cluster.run(10);
        cluster.nanosPerMessage = 2 * MS;

        cluster.kill(leader);
        List<Broker> survivors = cluster.brokers.subList(1, 3);
        cluster.runUntil(
                "all groups have a leader",
                60_000,
                () -> survivors.stream().allMatch(broker -> broker.running().quiescentReplicas() == groups)
                        && elections(survivors) >= groups);

        assertEquals(groups, elections(survivors));
    }

    private static long elections(List<Broker> brokers) {
        return brokers.stream()
                .map(broker -> broker.running().elections())
                .mapToLong(counts -> counts.won() + counts.lost())
                .sum();
    }

    private void writeToAllWithoutEnoughCpu(int groups) {
        cluster.nanosPerMessage = 2 * MS / 5;
        for (RaftGroupId group : leader.listeners.keySet()) {
            Broker current = cluster.awaitLeader(group);
            occupy(current, 1, 2 * MS);
            cluster.propose(current, group, 1, "a");
        }
        cluster.run(1_000);
        awaitQuiescence(groups);
    }

    @Test
    void followersWithAPermanentBacklogStillReplaceAFrozenLeader() {
        start(1);
        leader.isPaused = true;
        List<Broker> followers = cluster.brokers.subList(1, 3);
        followers.forEach(OverloadTest::occupyForever);
        cluster.runUntil("a successor", 2_000 * TickSchedule.MAX_SLOWDOWN, () -> cluster.leader(GROUP) != null);
    }

    private static void occupyForever(Broker broker) {
        broker.running().onMessages(List.of(), () -> {
            broker.busyNanos += MS / 10;
            occupyForever(broker);
        });
    }

    @Test
    void scanNeitherDelaysLaterEventsNorWakesListeners() {
        int groups = 1_000;
        start(groups);
        cluster.run(1_000);
        leader.listeners.values().forEach(listener -> listener.ticks = 0);
        MultiRaftHost host = leader.running();
        List<Role> roles = new ArrayList<>();
        CompletableFuture<Void> scan =
                host.scan(host.groups(), group -> roles.add(group.status().role()));
        host.iterate(cluster.nowNanos);
        CompletableFuture<Void> later = host.probeLoops();
        host.iterate(cluster.nowNanos);
        assertTrue(later.isDone());
        assertFalse(scan.isDone());

        cluster.run(50);
        assertTrue(scan.isDone());
        assertEquals(groups, roles.size());
        assertEquals(
                Sleepers.WAKES_PER_TICK,
                leader.listeners.values().stream()
                        .mapToInt(listener -> listener.ticks)
                        .sum());
    }

    @Test
    void failingVisitorEndsOnlyItsScan() {
        start(3);
        MultiRaftHost host = leader.running();
        RuntimeException failure = new IllegalStateException("injected");
        CompletableFuture<Void> failed = host.scan(host.groups(), _ -> {
            throw failure;
        });
        CompletableFuture<Void> next = host.scan(host.groups(), _ -> {});
        cluster.step();
        assertSame(failure, failed.exceptionNow());
        assertTrue(next.isDone() && !next.isCompletedExceptionally());
        assertSame(leader, cluster.leader(GROUP));
    }

    @Test
    void reservationsLimitTransfersAndEndWhenTheSuccessorLeads() {
        start(300);
        List<Integer> waves =
                IntStream.range(0, 4).mapToObj(_ -> transferAsManyAsAllowed()).toList();
        assertEquals(List.of(128, 128, 44, 0), waves);
    }

    private int transferAsManyAsAllowed() {
        int begun = 0;
        for (TestListener listener : leader.listeners.values()) {
            if (listener.group.status().role() == Role.LEADER && listener.group.tryReserveElection()) {
                begun++;
                listener.group.transfer(follower.replica, CampaignReason.OPERATOR, new TransferCallback() {
                    @Override
                    public void onTransferred(int term) {}

                    @Override
                    public void onFailed(TransferFailure reason) {
                        throw new AssertionError(reason);
                    }
                });
            }
        }
        cluster.run(20);
        return begun;
    }
}
