package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Read leases of groups that share a session, which the others keep alive whatever happens to one of them. */
class SharedSessionTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final RaftGroupId OTHER = new RaftGroupId(2);
    private static final long TICK_NANOS = HostSettings.DEFAULT.tickNanos();

    private final TestCluster cluster = new TestCluster(1, 3, HostSettings.DEFAULT, RaftSettings.DEFAULT);
    private final Broker leader = cluster.brokers.getFirst();
    private final List<Broker> followers = cluster.brokers.subList(1, 3);
    private final Broker follower = followers.getFirst();

    SharedSessionTest() {
        cluster.usesSessions = true;
        cluster.isTraced = false;
        cluster.preferredLeader = leader.id;
        cluster.createGroups(2);
        cluster.brokers.forEach(cluster::boot);
        awaitQuiescence();
    }

    private void awaitQuiescence() {
        cluster.run(200);
        cluster.runUntil(
                "all replicas are quiescent",
                5_000,
                () -> cluster.brokers.stream()
                        .allMatch(broker -> broker.running().awakeReplicas() == 0));
    }

    private boolean serves(Broker broker, RaftGroupId group) {
        return broker.listener(group).group.mayServeReads(cluster.nowNanos);
    }

    private void stop(Broker broker) {
        AtomicBoolean isStopped = new AtomicBoolean();
        broker.running().stop(GROUP, () -> isStopped.set(true));
        cluster.runUntil("the replica stops", 100, isStopped::get);
    }

    private void reopen(Broker broker) {
        stop(broker);
        cluster.start(broker, broker.store.log(GROUP));
    }

    private void letOnlyPongsReachTheLeader() {
        cluster.dropped =
                message -> message.to().equals(leader.replica) && !(message.message() instanceof RaftMessage.Pong);
    }

    private void assertLeaseEndsBeforeTheNextElection() {
        cluster.runUntil(
                "another leader is elected",
                10_000,
                () -> followers.stream()
                        .anyMatch(
                                broker -> broker.listener(GROUP).group.status().role() == Role.LEADER));
        assertFalse(serves(leader, GROUP));
    }

    @Test
    void reopenedFollowersRenewNoLeaseUntilTheLeaderKnows() {
        letOnlyPongsReachTheLeader();
        followers.forEach(this::reopen);
        assertLeaseEndsBeforeTheNextElection();
        assertFalse(serves(leader, OTHER));

        cluster.dropped = _ -> false;
        // The repetitions of the withdrawals have backed off to one second.
        cluster.runUntil("the other group has its lease again", 1_300, () -> serves(leader, OTHER));
    }

    @Test
    void stoppedFollowersHoldUpNoOtherLease() {
        letOnlyPongsReachTheLeader();
        followers.forEach(this::stop);
        cluster.run(1_500);
        assertTrue(serves(leader, OTHER));
    }

    @Test
    void followersThatGaveUpOnTheLeaderRenewNoLease() {
        letOnlyPongsReachTheLeader();
        leader.isPaused = true;
        followers.forEach(broker -> broker.running().onConnectionRefused(leader.id));
        cluster.run(60);
        leader.isPaused = false;
        cluster.run(1_500);
        assertLeaseEndsBeforeTheNextElection();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leaseEndsOneTickBeforeTheFirstFollowerCouldVote(boolean isReopened) {
        if (isReopened) {
            cluster.brokers.forEach(this::reopen);
            awaitQuiescence();
        }
        leader.sent.clear();
        cluster.runUntil("a ping", 200, () -> !leader.sent.isEmpty());
        long pingNanos = cluster.nowNanos;
        cluster.run(10);
        cluster.lost = frame -> frame.from() == leader.id || frame.to() == leader.id;

        long endNanos = pingNanos + (RaftSettings.DEFAULT.electionTicksMin() - 1) * TICK_NANOS;
        RaftGroup leading = leader.listener(GROUP).group;
        assertTrue(leading.mayServeReads(endNanos - 1));
        assertFalse(leading.mayServeReads(endNanos));
        RaftGroup following = follower.listener(GROUP).group;
        assertEquals(OptionalLong.of(leading.status().commitIndex()), following.leaderCommitIndex(endNanos - 1));
        assertEquals(OptionalLong.empty(), following.leaderCommitIndex(endNanos));
        assertLeaseEndsBeforeTheNextElection();
    }

    @Test
    void groupThatCannotReachItsFollowersGetsNoLeaseFromTheOthers() {
        cluster.dropped =
                message -> message.group().equals(GROUP) && message.message() instanceof RaftMessage.JoinSession;
        followers.forEach(this::reopen);
        cluster.run(1_000);
        assertFalse(serves(leader, GROUP));
        assertTrue(serves(leader, OTHER));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followerThatJoinsAStoppedOrHaltedLeaderIsReleased(boolean isHalted) {
        if (isHalted) {
            leader.listener(GROUP).group.execute(() -> {
                throw new IllegalStateException("injected");
            });
        } else {
            stop(leader);
        }
        cluster.run(10);
        leader.sent.clear();
        var joined = new RaftMessage.JoinSessionResponse(new RaftMessage.HeartbeatResponse(1, 1, 0), 5);
        leader.running().onMessages(List.of(new GroupMessage(GROUP, follower.replica, leader.replica, joined)));
        cluster.step();
        assertTrue(leader.sent.stream()
                .flatMap(frame -> frame.messages().stream())
                .anyMatch(sent -> sent.message()
                        .equals(new RaftMessage.Wake(1, RaftMessage.Wake.ALL_ROUNDS, RaftMessage.Wake.NO_ACK))));
    }

    @Test
    void restartedLeaderDoesNotResumeTheSessionsOfItsFormerProcess() {
        long before = endpoint();
        cluster.kill(leader);
        leader.sent.clear();
        cluster.brokers.stream().skip(1).forEach(cluster::kill);
        cluster.brokers.forEach(cluster::boot);
        awaitQuiescence();
        assertNotEquals(before, endpoint());
    }

    private long endpoint() {
        return leader.sent.stream()
                .flatMap(frame -> frame.messages().stream())
                .flatMap(sent -> sent.message() instanceof RaftMessage.JoinSession join
                        ? Stream.of(join.endpoint())
                        : Stream.empty())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void refusedConnectionStartsTheElectionsOfSleepingGroups() {
        cluster.kill(leader);
        cluster.runUntil("the first successor serves", 200, () -> serves(follower, GROUP) && serves(follower, OTHER));
        assertEquals(new ElectionCounts(2, 0), follower.running().elections());
    }

    @Test
    void listenerSleepsForTheTimeThatItAsksFor() {
        TestListener listener = leader.listener(GROUP);
        listener.isPolled = false;
        assertEquals(4, ticksOf(listener, 5 * TICK_NANOS));
        assertEquals(20, ticksOf(listener, 0));
        assertEquals(0, ticksOf(listener, Long.MAX_VALUE));

        leader.running().wakeListeners();
        cluster.run(300);
        assertEquals(1, listener.ticks);
        listener.isPolled = true;
        assertEquals(2, ticksOf(listener, Long.MAX_VALUE));
    }

    /** Counts the ticks of one second. */
    private int ticksOf(TestListener listener, long sleepNanos) {
        listener.sleepNanos = sleepNanos;
        listener.group.execute(() -> {});
        cluster.run(200);
        listener.ticks = 0;
        cluster.run(1_000);
        return listener.ticks;
    }

    @Test
    void messageWakesASleepingListener() {
        TestListener listener = follower.listener(GROUP);
        listener.isPolled = false;
        ticksOf(listener, Long.MAX_VALUE);
        var hello = new RaftMessage.ObserverHello(0, 0, 0);
        follower.running()
                .onMessages(List.of(new GroupMessage(GROUP, followers.getLast().replica, follower.replica, hello)));
        cluster.run(100);
        assertEquals(1, listener.ticks);
    }

    @Test
    void fullDiskOfOneGroupWakesTheSleepersOnIt() {
        TestListener sleeper = follower.listener(OTHER);
        sleeper.isPolled = false;
        ticksOf(sleeper, Long.MAX_VALUE);
        for (DiskState disk : List.of(
                new DiskState(DiskState.Capacity.FULL, false, false),
                new DiskState(DiskState.Capacity.FULL, false, true))) {
            sleeper.ticks = 0;
            follower.store.log(GROUP).setDiskState(disk);
            cluster.run(1_000);
            assertEquals(1, sleeper.ticks);
        }
    }

    @Test
    void congestedReplicaStaysAwake() {
        TestListener listener = follower.listener(GROUP);
        listener.isPolled = false;
        follower.store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.CONGESTED, false, false));
        assertEquals(20, ticksOf(listener, Long.MAX_VALUE));
    }

    @Test
    void leaderAnnouncesRequestsThatWaitAndThoseOfTheLastTenSeconds() {
        leader.running().prioritize(OTHER);
        leader.listener(GROUP).hasWaitingClients = true;
        cluster.run(1_000);
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(200);
        assertEquals(
                Set.of(GROUP, OTHER),
                Set.copyOf(leader.sent.stream()
                        .flatMap(frame -> frame.messages().stream())
                        .flatMap(sent -> sent.message() instanceof RaftMessage.Ping ping
                                ? ping.commits().stream()
                                : Stream.empty())
                        .filter(RaftMessage.CommitNotice::hasWaitingClients)
                        .map(RaftMessage.CommitNotice::group)
                        .toList()));
    }
}
