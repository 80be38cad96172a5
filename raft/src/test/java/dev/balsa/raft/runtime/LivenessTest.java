package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.SkippedForMutants;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests groups that share liveness sessions. The simulator has one group, whose sessions end with it. */
class LivenessTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private TestCluster cluster = new TestCluster(0, 0, HostSettings.DEFAULT, RaftSettings.DEFAULT);
    private List<RaftGroupId> groups = List.of();
    private Set<RaftGroupId> unpaced = Set.of();

    /** Broker 1 leads every group, so that the others keep a session alive whatever happens to one of them. */
    private Broker start(long seed, int groupCount) {
        return start(seed, groupCount, 1);
    }

    private Broker start(long seed, int groupCount, int loops) {
        cluster = new TestCluster(seed, 3, HostSettings.DEFAULT.withLoops(loops), RaftSettings.DEFAULT);
        cluster.usesSessions = true;
        cluster.unpaced = unpaced;
        cluster.isTraced = false;
        cluster.preferredLeader = 1;
        cluster.createGroups(groupCount);
        cluster.brokers.forEach(cluster::boot);
        groups =
                LongStream.rangeClosed(1, groupCount).mapToObj(RaftGroupId::new).toList();
        awaitQuiescence();
        assertEquals(groupCount, led(broker(1)));
        return broker(1);
    }

    private Broker broker(int id) {
        return cluster.brokers.get(id - 1);
    }

    private void awaitQuiescence() {
        cluster.runUntil(
                "all replicas are quiescent",
                20_000,
                () -> running().allMatch(this::isQuiescent)
                        && running().mapToLong(this::led).sum() == groups.size());
    }

    private boolean isQuiescent(Broker broker) {
        return broker.running().quiescentReplicas() == groups.size();
    }

    private Stream<Broker> running() {
        return cluster.brokers.stream().filter(broker -> broker.host != null && !broker.isPaused);
    }

    private long led(Broker broker) {
        return broker.listeners.values().stream()
                .filter(listener -> listener.lastRole != null && listener.lastRole.role() == Role.LEADER)
                .count();
    }

    private long elections() {
        return running()
                .map(broker -> broker.running().elections())
                .mapToLong(counts -> counts.won() + counts.lost())
                .sum();
    }

    private List<RaftMessage> sentDuring(int ms) {
        cluster.brokers.forEach(broker -> broker.sent.clear());
        cluster.run(ms);
        return cluster.brokers.stream()
                .flatMap(broker -> broker.sent.stream())
                .flatMap(frame -> frame.messages().stream())
                .map(GroupMessage::message)
                .toList();
    }

    private boolean serves(Broker broker, RaftGroupId group) {
        return broker.listener(group).group.mayServeReads(cluster.nowNanos);
    }

    private PeerStatus peer(Broker leader, Broker follower) {
        return leader.listener(GROUP).group.peers().stream()
                .filter(peer -> peer.replica().equals(follower.replica))
                .findFirst()
                .orElseThrow();
    }

    private int inSync(Broker leader) {
        ReplicaStats stats = leader.running().replicaStats().get(GROUP);
        assertNotNull(stats);
        return stats.inSyncVoters();
    }

    private void awaitSuccessor(Broker leader, RaftGroupId group, int maxMs) {
        cluster.runUntil(
                "another leader serves " + group,
                maxMs,
                () -> running().anyMatch(broker -> broker != leader && serves(broker, group)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void idleGroupsSendOnlyPingsAndKeepTheirLease(int loops) {
        Broker leader = start(1, 60, loops);

        List<RaftMessage> sent = sentDuring(5_000);

        assertEquals(
                loops * 2 * 50,
                sent.stream().filter(RaftMessage.Ping.class::isInstance).count());
        assertTrue(sent.stream().allMatch(m -> m instanceof RaftMessage.Ping || m instanceof RaftMessage.Pong));
        for (int ms = 0; ms < 2_000; ms++) {
            cluster.step();
            assertTrue(serves(leader, GROUP));
        }
        assertTrue(peer(leader, broker(2)).ticksSinceContact() <= RaftSettings.DEFAULT.heartbeatTicks());
    }

    @Test
    void groupWithoutSessionsSendsNoPings() {
        cluster = TestCluster.ofThree(1, 3);
        cluster.awaitLeader(GROUP);

        assertTrue(sentDuring(5_000).stream().noneMatch(RaftMessage.Liveness.class::isInstance));
    }

    @Test
    @SkippedForMutants
    void sleepingListenersAreTickedAtAFixedRateOrWhenAsked() {
        Broker leader = start(2, 1_000);
        cluster.run(1_000);
        leader.listeners.values().forEach(listener -> listener.ticks = 0);

        cluster.run(1_000);

        assertEquals(
                20 * Sleepers.WAKES_PER_TICK,
                leader.listeners.values().stream()
                        .mapToInt(listener -> listener.ticks)
                        .sum());
        leader.listeners.values().forEach(listener -> listener.ticks = 0);
        leader.running().wakeListeners();
        cluster.run(300);
        assertTrue(leader.listeners.values().stream().allMatch(listener -> listener.ticks > 0));
    }

    @Test
    @SkippedForMutants
    void listenersThatDoNotPollAreTickedOnlyWhenAsked() {
        Broker leader = start(2, 300);
        leader.listeners.values().forEach(listener -> listener.isPolled = false);
        cluster.run(2_000);
        leader.listeners.values().forEach(listener -> listener.ticks = 0);

        cluster.run(5_000);
        assertTrue(leader.listeners.values().stream().allMatch(listener -> listener.ticks == 0));

        leader.running().wakeListeners();
        cluster.run(100);
        assertTrue(leader.listeners.values().stream().allMatch(listener -> listener.ticks == 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @SkippedForMutants
    void unpacedGroupFailsOverAsFastAsAnActiveOne(boolean isKilled) {
        RaftGroupId internal = new RaftGroupId(1_500);
        unpaced = Set.of(internal);
        Broker leader = start(8, 2_000);
        groups.forEach(leader.running()::prioritize);
        cluster.run(100);

        if (isKilled) {
            cluster.kill(leader);
        } else {
            leader.isPaused = true;
        }

        awaitSuccessor(leader, internal, isKilled ? 160 : 1_350);
    }

    @Test
    void firstWriteNeedsOneRoundTripAndNoElection() {
        Broker leader = start(3, 5);
        cluster.run(10_000);
        long elections = elections();

        cluster.propose(leader, GROUP, 1, "a");
        cluster.runUntil(
                "the write commits", 4, () -> leader.listener(GROUP).texts().equals(List.of("a")));

        assertTrue(serves(leader, GROUP));
        awaitQuiescence();
        assertEquals(List.of("a"), broker(3).listener(GROUP).texts());
        assertEquals(elections, elections());
    }

    @Test
    void frozenLeaderIsReplacedAndServesNothingOnResume() {
        Broker leader = start(4, 5);

        leader.isPaused = true;
        awaitSuccessor(leader, GROUP, 2_000);

        assertFalse(serves(leader, GROUP));
        leader.isPaused = false;
        for (int ms = 0; ms < 500; ms++) {
            cluster.step();
            assertFalse(serves(leader, GROUP));
        }
        awaitQuiescence();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneWayPartitionOfTheLeaderIsNoticed(boolean inbound) {
        Broker leader = start(5, 5);

        cluster.lost = frame -> (inbound ? frame.to() : frame.from()) == leader.id;
        awaitSuccessor(leader, GROUP, 4_500);

        assertEquals(0, led(leader));
    }

    @Test
    void lossOfOneFollowerWakesNothingButIsReported() {
        Broker leader = start(6, 5);

        cluster.kill(broker(3));
        cluster.run(1_300);

        assertEquals(2, inSync(leader));
        assertEquals(
                List.of(3),
                Objects.requireNonNull(leader.running().replicaStats().get(GROUP))
                        .outOfSyncBrokers());
        assertTrue(peer(leader, broker(3)).ticksSinceContact() >= 25);
        assertTrue(isQuiescent(leader) && serves(leader, GROUP));
    }

    @Test
    @SkippedForMutants
    void returningBrokerCatchesUpWithoutAnElection() {
        Broker leader = start(7, 600);
        cluster.kill(leader);
        awaitQuiescence();
        Broker successor = cluster.awaitLeader(GROUP);
        cluster.propose(successor, GROUP, 1, "a");
        cluster.run(100);
        awaitQuiescence();
        long elections = elections();

        cluster.boot(leader);
        awaitQuiescence();

        assertEquals(elections, elections());
        assertEquals(List.of("a"), leader.listener(GROUP).texts());
        cluster.run(100);
        assertEquals(3, inSync(successor));
    }

    @Test
    @SkippedForMutants
    void electionsArePacedAndWaitingClientsGoFirst() {
        Broker leader = start(8, 2_000);
        RaftGroupId consumed = new RaftGroupId(1_500);
        RaftGroupId requested = new RaftGroupId(1_400);
        RaftGroupId active = new RaftGroupId(1_300);
        leader.running().prioritize(consumed);
        cluster.propose(leader, active, 1, "a");
        cluster.run(100);
        long before = elections() - groups.size();

        cluster.kill(leader);
        broker(2).running().prioritize(requested);
        cluster.run(160);

        assertTrue(Stream.of(consumed, requested, active).allMatch(group -> serves(broker(2), group)));
        assertTrue(led(broker(2)) + led(broker(3)) < 300);
        awaitQuiescence();
        long split = elections() - before - groups.size();
        assertTrue(split < groups.size() / 10, () -> split + " elections were lost");
    }

    @Test
    @SkippedForMutants
    void clientThatHasWaitedLongStillGoesFirst() {
        Broker leader = start(8, 2_000);
        RaftGroupId watched = new RaftGroupId(1_000);
        waitLong(leader, watched);
        // The followers forget the client unless the leader announces it again.
        cluster.propose(leader, watched, 1, "a");
        cluster.run(100);
        awaitQuiescence();

        cluster.kill(leader);

        awaitSuccessor(leader, watched, 160);
    }

    @Test
    @SkippedForMutants
    void cutOffFollowerWithAWaitingClientIsTickedFirst() {
        start(8, 2_000);
        TestListener follower = waitLong(broker(3), new RaftGroupId(1_000));
        follower.ticks = 0;

        cluster.lost = frame -> frame.to() == 3 || frame.from() == 3;

        cluster.runUntil("the follower can release its client", 1_500, () -> follower.ticks > 0);
        assertTrue(follower.group.leaderCommitIndex(cluster.nowNanos).isEmpty());
    }

    private TestListener waitLong(Broker broker, RaftGroupId group) {
        TestListener listener = broker.listener(group);
        listener.isPolled = false;
        listener.hasWaitingClients = true;
        broker.running().prioritize(group);
        cluster.run(11_000);
        return listener;
    }

    @Test
    void shutdownHandsOverSomeGroupsAndLeavesTheRestToPacedElections() {
        Broker leader = start(16, 700);

        leader.running().close();
        cluster.run(20);

        assertEquals(512, led(broker(2)) + led(broker(3)));
        cluster.kill(leader);
        awaitQuiescence();
    }

    @Test
    @SkippedForMutants
    void fullRestartElectsAllGroups() {
        start(9, 600);

        cluster.brokers.forEach(cluster::kill);
        cluster.brokers.forEach(cluster::boot);

        awaitQuiescence();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leaderThatHaltsOrStopsWakesItsFollowersDespiteLoss(boolean halts) {
        Broker leader = start(10, 5);
        cluster.lost = frame -> true;

        end(leader, halts);
        cluster.run(300);
        cluster.lost = frame -> false;

        awaitSuccessor(leader, GROUP, 3_000);
        assertEquals(groups.size() - 1, leader.running().quiescentReplicas());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void followerThatHaltsOrStopsIsReportedDespiteLoss(boolean halts) {
        Broker leader = start(11, 5);
        cluster.lost = frame -> true;

        end(broker(2), halts);
        cluster.run(300);
        cluster.lost = frame -> false;
        cluster.run(2_500);

        assertEquals(2, inSync(leader));
        assertFalse(peer(leader, broker(2)).isCaughtUp());
    }

    private void end(Broker broker, boolean halts) {
        if (halts) {
            broker.listener(GROUP).group.execute(() -> {
                throw new IllegalStateException("injected");
            });
        } else {
            broker.running().stop(GROUP, () -> {});
        }
    }

    @Test
    void leaderWithAStalledDiskIsReplacedAtTheFirstWrite() {
        Broker leader = start(12, 5);

        leader.isDiskStalled = true;
        cluster.propose(leader, GROUP, 1, "a");

        awaitSuccessor(leader, GROUP, 3_500);
    }

    @Test
    void diskStateOfAQuiescentFollowerReachesTheLeader() {
        Broker leader = start(13, 5);

        broker(2).store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.FULL, false, false));
        cluster.runUntil(
                "the leader knows", 1_000, () -> !peer(leader, broker(2)).mayLead());
        awaitQuiescence();
        broker(2).store.log(GROUP).setDiskState(DiskState.HEALTHY);

        cluster.runUntil(
                "the leader knows", 1_000, () -> peer(leader, broker(2)).mayLead());
    }

    @Test
    @SkippedForMutants
    void pastCongestionDoesNotRejectTheFirstWrite() {
        Broker leader = start(17, 1_000);
        leader.store.log(GROUP).setDiskState(new DiskState(DiskState.Capacity.CONGESTED, false, false));
        leader.running().wakeListeners();
        cluster.run(300);
        leader.store.log(GROUP).setDiskState(DiskState.HEALTHY);
        cluster.run(600);

        cluster.propose(leader, GROUP, 1, "a");

        cluster.runUntil(
                "the write commits", 4, () -> leader.listener(GROUP).texts().equals(List.of("a")));
    }

    /**
     * The other groups keep both sessions alive, so only the pending withdrawals tell the leader that it is deposed.
     */
    @Test
    @SkippedForMutants
    void deposedLeaderLosesItsLeaseWhileItsPingsGetResponses() {
        Broker leader = start(14, 2_000);
        cluster.dropped =
                message -> message.to().equals(leader.replica) && !(message.message() instanceof RaftMessage.Pong);
        broker(2).running().onConnectionRefused(leader.id);
        broker(3).running().onConnectionRefused(leader.id);
        broker(2).running().prioritize(GROUP);
        broker(3).running().prioritize(GROUP);

        awaitSuccessor(leader, GROUP, 3_000);
        cluster.run(1_000);

        assertFalse(serves(leader, GROUP));
    }

    @Test
    void delayedPingResponseDoesNotExtendTheLease() {
        Broker leader = start(16, 1);
        List<GroupMessage> delayed = new ArrayList<>();
        cluster.dropped = message -> {
            if (message.message() instanceof RaftMessage.Pong) {
                delayed.add(message);
            }
            return message.to().equals(leader.replica);
        };
        cluster.runUntil("both followers respond to a ping", 1_000, () -> delayed.size() >= 2);
        List<GroupMessage> responses = List.copyOf(delayed);
        long respondedTick = leader.listener(GROUP).group.status().tick();
        long renewedTick = leader.listener(GROUP).group.status().quorumTick();

        cluster.run(300);
        leader.running().onMessages(responses);
        cluster.run(10);

        long quorumTick = leader.listener(GROUP).group.status().quorumTick();
        assertTrue(quorumTick > renewedTick, "the responses renew the lease");
        assertTrue(quorumTick <= respondedTick, "the lease starts before the followers responded");
    }

    @Test
    void activeGroupsSendNoHeartbeatsAndCommitOnFollowers() {
        Broker leader = start(15, 20);

        for (int written = 1; written <= 10; written++) {
            groups.forEach(group -> cluster.propose(leader, group, 1, "a"));
            List<RaftMessage> sent = sentDuring(250).stream()
                    .filter(message -> !isOfSession(message))
                    .toList();

            assertEquals(4 * groups.size(), sent.size(), "a request and a response for each follower");
            assertEquals(written, broker(3).listener(GROUP).texts().size());
            assertTrue(serves(leader, GROUP));
        }
    }

    private static boolean isOfSession(RaftMessage message) {
        return message instanceof RaftMessage.Ping || message instanceof RaftMessage.Pong;
    }

    @Test
    void commitNoticeIsRepeatedUntilAPingIsRenewed() {
        Broker leader = start(15, 5);
        cluster.dropped = message -> isOfSession(message.message());
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(500);
        assertEquals(List.of(), broker(2).listener(GROUP).texts());

        cluster.dropped = message -> false;
        cluster.run(200);

        assertEquals(List.of("a"), broker(2).listener(GROUP).texts());
        assertTrue(sentDuring(500).stream()
                .noneMatch(m ->
                        m instanceof RaftMessage.Ping ping && !ping.commits().isEmpty()));
    }

    @Test
    void entriesDelayTheLossOfASessionButRenewNoLease() {
        Broker leader = start(15, 5);
        RaftGroupId idle = groups.getLast();
        cluster.dropped = message -> isOfSession(message.message());

        for (int i = 0; i < 30; i++) {
            cluster.propose(leader, GROUP, 1, "a");
            cluster.run(100);
        }

        assertEquals(groups.size(), led(leader));
        assertFalse(serves(leader, idle));
    }

    @Test
    void idleLeaderNoticesThatLatePingsHaveResumed() {
        Broker leader = start(15, 5);
        cluster.dropped = message -> isOfSession(message.message());
        for (int i = 0; i < 25; i++) {
            cluster.propose(leader, groups.getLast(), 1, "a");
            cluster.run(100);
        }
        // Any input makes the leader review its followers.
        leader.listener(GROUP).group.setHasReaders(true);
        cluster.run(100);
        assertEquals(1, inSync(leader));

        cluster.dropped = message -> false;
        cluster.run(500);

        assertEquals(3, inSync(leader));
    }

    @Test
    @SkippedForMutants
    void firstWriteAfterUninterruptedReadsUnseatsNoLeader() {
        Broker leader = start(15, 1);
        RaftGroup group = leader.listener(GROUP).group;
        group.readIndex(new ReadCallback() {
            @Override
            public void onReady(long index) {
                group.readIndex(this);
            }

            @Override
            public void onFailed(RejectReason reason) {}
        });
        cluster.run(31_000);

        cluster.brokers.forEach(broker -> broker.isDiskStalled = true);
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(60);

        assertSame(leader, cluster.leader(GROUP));
    }

    @Test
    @SkippedForMutants
    void groupWhoseEntriesAreLostGetsAnotherLeader() {
        checkStuckGroup(RaftMessage::isData, 33_000);
    }

    @Test
    void groupWhoseFollowersDoNotRespondGetsAnotherLeader() {
        checkStuckGroup(message -> !(message instanceof RaftMessage.Liveness), 8_000);
    }

    @Test
    @SkippedForMutants
    void entriesMayWaitLongerWhileThoseOfOtherGroupsArrive() {
        Broker leader = start(15, 2);
        cluster.dropped = message -> message.group().equals(GROUP)
                && message.from().equals(leader.replica)
                && message.message().isData();
        cluster.propose(leader, GROUP, 1, "a");

        for (int seconds = 0; seconds < 300; seconds += 10) {
            assertEquals(2, led(leader));
            cluster.propose(leader, groups.getLast(), 1, "a");
            cluster.run(10_000);
        }

        awaitSuccessor(leader, GROUP, 3_000);
    }

    private void checkStuckGroup(Predicate<RaftMessage> isLost, int maxMs) {
        Broker leader = start(15, 5);
        cluster.dropped = message -> message.group().equals(GROUP)
                && message.from().equals(leader.replica)
                && isLost.test(message.message());

        cluster.propose(leader, GROUP, 1, "a");

        awaitSuccessor(leader, GROUP, maxMs);
        assertEquals(groups.size() - 1, led(leader));
    }

    @Test
    void stallOfAllDisksUnseatsNoLeader() {
        Broker leader = start(15, 5);
        cluster.brokers.forEach(broker -> broker.isDiskStalled = true);
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(3_000);

        broker(2).isDiskStalled = false;
        cluster.run(300);
        leader.isDiskStalled = false;
        cluster.run(10);

        assertSame(leader, cluster.leader(GROUP));
        assertEquals(List.of("a"), leader.listener(GROUP).texts());
    }

    @Test
    void delayedReleaseDoesNotUndoALaterInvitation() {
        Broker leader = start(15, 5);
        List<ReplicaId> voters = List.of(leader.replica, broker(2).replica);
        cluster.dropped = message -> message.message() instanceof RaftMessage.Wake;
        cluster.changeMembership(leader, GROUP, Configuration.ofVoters(voters));
        cluster.changeMembership(leader, GROUP, new Configuration(voters, List.of(broker(3).replica)));
        awaitQuiescence();

        cluster.dropped = message -> false;

        assertTrue(sentDuring(300).stream().anyMatch(RaftMessage.WakeAck.class::isInstance));
        assertTrue(isQuiescent(broker(3)));
    }

    /** The leader must not count on a follower that joined and then left, if it learns of both in reverse order. */
    @Test
    void joinResponseFromBeforeAWithdrawalIsIgnored() {
        Broker leader = start(15, 5);
        List<GroupMessage> responses = cluster.brokers.stream()
                .flatMap(broker -> broker.sent.stream())
                .flatMap(frame -> frame.messages().stream())
                .filter(m -> m.group().equals(GROUP) && m.message() instanceof RaftMessage.JoinSessionResponse)
                .toList();
        assertEquals(2, responses.size());
        cluster.dropped = message -> !isOfSession(message.message());

        for (GroupMessage joined : responses) {
            var wake = new RaftMessage.Wake(joined.message().term(), 0, 1);
            leader.running().onMessages(List.of(new GroupMessage(GROUP, joined.from(), joined.to(), wake), joined));
        }
        cluster.run(1_000);

        assertFalse(serves(leader, GROUP));
    }

    @Test
    void transferDoesNotHoldUpTheLeasesOfOtherGroups() {
        Broker leader = start(15, 5);
        cluster.dropped = message -> message.message() instanceof RaftMessage.WakeAck;

        leader.listener(GROUP).group.transfer(broker(2).replica, CampaignReason.OPERATOR, new TransferCallback() {
            @Override
            public void onTransferred(int term) {}

            @Override
            public void onFailed(TransferFailure reason) {
                throw new AssertionError(reason);
            }
        });
        cluster.run(2_000);

        assertTrue(serves(broker(2), GROUP));
        assertTrue(serves(leader, groups.getLast()));
    }

    @Test
    @SkippedForMutants
    void followerWithTheLongerLogTakesOverTheTurnOfTheFirstSuccessor() {
        Broker leader = start(8, 2_000);
        groups.forEach(leader.running()::prioritize);
        cluster.propose(leader, GROUP, 1, "a");
        cluster.run(200);
        cluster.dropped = message ->
                message.to().equals(broker(2).replica) && message.message().isData();
        cluster.propose(leader, GROUP, 2, "b");
        cluster.run(10);
        cluster.dropped = message -> false;

        cluster.kill(leader);

        awaitSuccessor(leader, GROUP, 320);
    }

    /** Without refused connections, stickiness makes leases exclusive. */
    @Test
    @SkippedForMutants
    void leasesNeverOverlapALaterLeaderUnderRandomLoss() {
        for (long seed = 1; seed <= Integer.getInteger("balsa.seeds", 10); seed++) {
            start(seed, 6, (int) (1 + seed % 2));
            Random random = new Random(seed);
            for (int fault = 0; fault < 20; fault++) {
                cluster.dropped = randomLoss(random);
                cluster.brokers.forEach(broker -> broker.isPaused = random.nextInt(10) == 0);
                for (int ms = random.nextInt(3_000); ms > 0; ms -= 5) {
                    cluster.run(5);
                    maybeWrite(random);
                    for (RaftGroupId group : groups) {
                        checkLease(group, seed);
                    }
                }
            }
            cluster.dropped = message -> false;
            cluster.brokers.forEach(broker -> broker.isPaused = false);
            cluster.run(3_000);
            awaitQuiescence();
            groups.forEach(cluster::awaitLeader);
        }
    }

    /** Drops some types of message on some links, so that pings and group messages often fare differently. */
    private static Predicate<GroupMessage> randomLoss(Random random) {
        int links = random.nextInt(3) == 0 ? 0 : random.nextInt(1 << 9);
        boolean dropsPings = random.nextBoolean();
        boolean dropsOthers = random.nextBoolean();
        double share = random.nextBoolean() ? 1 : 0.7;
        return message -> {
            int link = 3 * (message.from().brokerId() - 1) + message.to().brokerId() - 1;
            boolean isPing =
                    message.message() instanceof RaftMessage.Ping || message.message() instanceof RaftMessage.Pong;
            return (links >> link & 1) == 1 && (isPing ? dropsPings : dropsOthers) && random.nextDouble() < share;
        };
    }

    private void maybeWrite(Random random) {
        RaftGroupId group = groups.get(random.nextInt(groups.size()));
        Broker leader = random.nextInt(200) == 0 ? cluster.leader(group) : null;
        if (leader != null) {
            cluster.propose(leader, group, 1, "a");
        }
    }

    private void checkLease(RaftGroupId group, long seed) {
        for (Broker holder : cluster.brokers) {
            if (!serves(holder, group)) {
                continue;
            }
            RaftStatus held = holder.listener(group).group.status();
            for (Broker other : cluster.brokers) {
                RaftStatus status = other.listener(group).group.status();
                assertFalse(
                        status.role() == Role.LEADER && status.term() > held.term(),
                        () -> "seed " + seed + ": " + held + " holds the lease of " + group + " despite " + status);
            }
        }
    }
}
