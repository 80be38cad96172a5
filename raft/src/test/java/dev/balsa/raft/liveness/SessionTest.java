package dev.balsa.raft.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.message.RaftMessage.CommitNotice;
import dev.balsa.raft.message.RaftMessage.Ping;
import dev.balsa.raft.message.RaftMessage.Pong;
import dev.balsa.raft.message.RaftMessage.SessionState;
import dev.balsa.raft.message.RaftMessage.Wake;
import dev.balsa.raft.message.RaftMessage.WakeAck;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Two groups on the event loops of a leader and a follower. The test delivers each message. */
class SessionTest {
    private static final ReplicaId LEADER = new ReplicaId(1, new UUID(1, 1));
    private static final ReplicaId FOLLOWER = new ReplicaId(2, new UUID(2, 2));
    private static final ReplicaId OTHER = new ReplicaId(3, new UUID(3, 3));
    private static final LivenessTimeouts TIMEOUTS =
            new LivenessTimeouts(/* pingTicks= */ 4, /* silenceTicks= */ 10, /* lapseTicks= */ 12);
    private static final int TERM = 7;

    private record Sent(Route route, RaftMessage message) {}

    private static final class Loop {
        final ReplicaId self;
        final List<Sent> sent = new ArrayList<>();
        final List<Long> permits = new ArrayList<>();
        final List<CommitNotice> commits = new ArrayList<>();
        final PeerLiveness liveness;

        Loop(ReplicaId self, long endpoint) {
            this.self = self;
            this.liveness = new PeerLiveness(
                    endpoint, /* maxPermits= */ 128, (route, message) -> sent.add(new Sent(route, message)));
        }

        GroupLiveness start(long group) {
            return start(group, /* isPaced= */ true);
        }

        GroupLiveness start(long group, boolean isPaced) {
            var started = new GroupLiveness(
                    liveness, new RaftGroupId(group), self, TIMEOUTS, () -> permits.add(group), commits::add);
            started.start(/* withSessions= */ true, isPaced);
            return started;
        }

        void tick(int ticks) {
            for (int i = 0; i < ticks; i++) {
                liveness.advance();
                liveness.onTick();
            }
        }

        void receive(long group, ReplicaId from, RaftMessage message) {
            liveness.onMessage(new Route(new RaftGroupId(group), self, from), (RaftMessage.Liveness) message);
        }

        List<RaftMessage> take() {
            List<RaftMessage> messages = sent.stream().map(Sent::message).toList();
            sent.clear();
            return messages;
        }

        void deliverTo(Loop peer) {
            List<Sent> all = List.copyOf(sent);
            sent.clear();
            all.forEach(one -> peer.receive(one.route().group().value(), self, one.message()));
        }
    }

    private final Loop leader = new Loop(LEADER, 100);
    private final Loop follower = new Loop(FOLLOWER, 200);
    private final GroupLiveness leading = leader.start(1);
    private final GroupLiveness first = follower.start(1);
    private final GroupLiveness second = follower.start(2);
    private final Link link = join(leading, first);
    private final Link secondLink = join(leader.start(2), second);
    private final long session = first.sessionId();

    private static Link join(GroupLiveness leads, GroupLiveness follows) {
        leads.onInvited(FOLLOWER, TERM);
        follows.join(LEADER, leads.endpoint(), TERM, /* succeedsFirst= */ true);
        return leads.link(FOLLOWER, follows.sessionId());
    }

    private void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            leader.tick(1);
            follower.tick(1);
            leader.deliverTo(follower);
            follower.deliverTo(leader);
        }
    }

    /** Whether the follower renews a ping. Its notices are lost. */
    private boolean renews() {
        follower.receive(1, LEADER, new Ping(session, 0, false, List.of()));
        return ((Pong) follower.take().getLast()).state() == SessionState.RENEWED;
    }

    private long lastWakeId() {
        return ((Wake) follower.take().getLast()).id();
    }

    @Test
    void onePingRenewsEveryGroupOfTheSession() {
        run(9);
        assertEquals(List.of(8L, 8L), List.of(link.renewedTick(), secondLink.renewedTick()));
        assertEquals(List.of(8L, 8L), List.of(first.leaderContactTick(), second.leaderContactTick()));
        assertFalse(first.isLapsed() || first.isRefused());
    }

    @Test
    void groupThatStartsLaterCountsItsOwnTicks() {
        run(6);
        GroupLiveness late = follower.start(3);
        Link lateLink = join(leader.start(3), late);
        assertEquals(0, late.leaderContactTick(), "the invitation counts as a ping");
        assertEquals(-2, lateLink.renewedTick());

        run(3);
        lateLink.onReplication(3);
        follower.liveness.onConnectionRefused(LEADER.brokerId());
        assertEquals(
                List.of(2L, 2L, 2L, 3L),
                List.of(lateLink.renewedTick(), lateLink.contactTick(), late.leaderContactTick(), late.refusedTick()));
        assertEquals(List.of(9L, 3L), List.of(link.replicationTick(), lateLink.replicationTick()));
    }

    @Test
    void eachEventLoopOfALeaderHasItsOwnSession() {
        GroupLiveness third = follower.start(3);
        join(new Loop(LEADER, 101).start(3), third);
        assertEquals(session, second.sessionId());
        assertNotEquals(session, third.sessionId());
    }

    @Test
    void withdrawalOfOneGroupBlocksTheRenewalOfAllUntilItIsAcknowledged() {
        run(4);
        first.withdraw();
        assertFalse(first.isInSession());
        follower.take();
        run(4);
        assertEquals(4, secondLink.renewedTick());
        run(4);
        assertEquals(12, secondLink.renewedTick());
    }

    @Test
    void everyWithdrawalNeedsItsOwnAcknowledgementFromTheLeader() {
        first.withdraw();
        long firstId = lastWakeId();
        second.withdraw();
        long secondId = lastWakeId();

        follower.receive(1, LEADER, new WakeAck(firstId));
        follower.receive(2, LEADER, new WakeAck(firstId));
        follower.receive(2, OTHER, new WakeAck(secondId));
        assertFalse(renews());
        follower.receive(2, LEADER, new WakeAck(secondId));
        assertTrue(renews());
    }

    @Test
    void laterNoticeDoesNotLiftTheBlockOfAWithdrawal() {
        first.withdraw();
        long withdrawalId = lastWakeId();
        join(leading, first);
        first.wakeLeader();
        long laterId = lastWakeId();

        follower.receive(1, LEADER, new WakeAck(withdrawalId));
        assertFalse(renews());
        follower.receive(1, LEADER, new WakeAck(laterId));
        assertTrue(renews());
    }

    @Test
    void noticesOfAFollowerThatStaysBlockNothing() {
        first.wakeLeader();
        first.wakeLeader();
        assertTrue(renews());
    }

    @Test
    void stoppedReplicaBlocksRenewalsOnlyOnceItCanVoteAgain() {
        first.close();
        assertFalse(first.isInSession());
        follower.start(3);
        assertTrue(renews());
        follower.start(1);
        assertFalse(renews());
    }

    @Test
    void probeIsNoHeartbeat() {
        follower.tick(3);
        follower.receive(1, LEADER, new Ping(session, 3, true, List.of()));
        assertEquals(List.of(new Pong(session, 3, SessionState.NOT_RENEWED)), follower.take());
        assertEquals(0, first.leaderContactTick());
    }

    @Test
    void onlyTheFirstResponseToAPingOfThisSessionCounts() {
        leader.tick(8);
        leader.receive(1, FOLLOWER, new Pong(session, 9, SessionState.RENEWED));
        assertTrue(link.renewedTick() < 0, "no such ping has been sent");
        leader.receive(1, FOLLOWER, new Pong(session, 8, SessionState.NOT_RENEWED));
        leader.receive(1, FOLLOWER, new Pong(session, 8, SessionState.RENEWED));
        assertTrue(link.renewedTick() < 0);

        Link later = leader.start(3).link(OTHER, 5);
        leader.receive(3, OTHER, new Pong(5, 7, SessionState.RENEWED));
        assertEquals(-9, later.renewedTick(), "that ping preceded the session");
        leader.receive(3, OTHER, new Pong(5, 8, SessionState.RENEWED));
        assertEquals(0, later.renewedTick());
    }

    @Test
    void unknownSessionEndsAndWakesItsLeaders() {
        leader.tick(4);
        leader.take();
        leader.receive(1, FOLLOWER, new Pong(session, 4, SessionState.UNKNOWN));
        assertTrue(link.isEnded() && !link.isLive());
        leader.tick(4);
        assertEquals(Set.of(1L, 2L), Set.copyOf(leader.permits));
        assertEquals(List.of(), leader.take());
    }

    @Test
    void responseAfterASilenceTimeoutWakesTheLeadersThatTrafficKeptAsleep() {
        leader.tick(9);
        link.onTraffic();
        leader.tick(1);
        assertTrue(link.isLive());
        leader.receive(1, FOLLOWER, new Pong(session, 8, SessionState.RENEWED));
        leader.tick(1);
        assertEquals(2, leader.permits.size());
    }

    @Test
    void trafficDelaysALapseButNotBeyondFiveTimeouts() {
        for (int tick = 1; tick <= 60; tick++) {
            assertFalse(first.isLapsed());
            second.onLeaderTraffic();
            follower.tick(1);
        }
        assertTrue(first.isLapsed());
    }

    @Test
    void refusedConnectionEndsOnlyTheSessionsOfThatBrokerUntilItsNextPing() {
        follower.liveness.onConnectionRefused(OTHER.brokerId());
        assertFalse(first.isRefused());
        follower.liveness.onConnectionRefused(LEADER.brokerId());
        assertTrue(first.isRefused() && first.isLapsed());
        run(4);
        assertFalse(first.isRefused() || first.isLapsed());
    }

    @Test
    void lapsedSessionIsForgottenWithItsLastMember() {
        follower.tick(12);
        first.withdraw();
        assertEquals(List.of(), follower.take(), "a leader that is probably down is sent nothing");
        follower.tick(1);
        follower.receive(1, LEADER, new Ping(session, 0, true, List.of()));
        assertEquals(
                new Pong(session, 0, SessionState.NOT_RENEWED), follower.take().getLast());

        second.withdraw();
        follower.tick(1);
        follower.receive(1, LEADER, new Ping(session, 0, false, List.of()));
        assertEquals(List.of(new Pong(session, 0, SessionState.UNKNOWN)), follower.take());
    }

    @Test
    void releaseIsRepeatedUntilItIsAcknowledged() {
        leading.releaseFollowers();
        List<RaftMessage> release = leader.take();
        run(4);
        assertEquals(release, leader.sent.stream().map(Sent::message).toList());
        run(4);
        assertEquals(List.of(), leader.take());
    }

    @Test
    void formerLeaderStopsPinging() {
        secondLink.close();
        leading.onInvited(OTHER, TERM);
        leading.release(OTHER, 1);
        leading.releaseFollowers();
        assertEquals(2, leader.take().size(), "each follower is released once");
        leader.tick(8);
        assertEquals(List.of(), leader.take());
    }

    @Test
    void commitNoticeReachesOnlyAFollowerOfItsTerm() {
        second.join(LEADER, leading.endpoint(), TERM + 1, true);
        link.announceCommit(5, 4);
        secondLink.announceCommit(5, 4);
        run(4);
        assertEquals(List.of(new CommitNotice(new RaftGroupId(1), TERM, 5, 4, false)), follower.commits);
    }

    @Test
    void commitThatChangesAfterAPingNeedsAnotherOne() {
        leader.tick(4);
        link.announceCommit(5, 5);
        leader.deliverTo(follower);
        follower.deliverTo(leader);
        run(12);
        assertEquals(1, follower.commits.size());
    }

    @Test
    void watchOutlivesItsLastUseByTenTimeouts() {
        Loop watcher = new Loop(LEADER, 300);
        GroupLiveness group = watcher.start(1);
        assertFalse(group.isAbsent(OTHER));
        watcher.tick(10);
        assertTrue(group.isAbsent(OTHER));
        Link watch = group.watch(OTHER);
        watcher.tick(200);
        watch.close();
        watcher.tick(100);
        assertEquals(312, watcher.liveness.dueTick());
        watcher.tick(1);
        assertEquals(Long.MAX_VALUE, watcher.liveness.dueTick());
    }

    @Test
    void loopIsDueForItsNextPingLapseOrPermit() {
        assertEquals(List.of(4L, 12L), List.of(leader.liveness.dueTick(), follower.liveness.dueTick()));
        leader.tick(8);
        assertEquals(10, leader.liveness.dueTick(), "the silence timeout");
        leader.tick(2);
        assertEquals(12, leader.liveness.dueTick());

        follower.liveness.onConnectionRefused(LEADER.brokerId());
        assertEquals(1, follower.liveness.dueTick());
        follower.tick(1);
        assertEquals(Long.MAX_VALUE, follower.liveness.dueTick());
    }

    @Test
    void brokerWithTheHigherIdAlignsItsPingsWithThoseThatItReceives() {
        follower.start(3).link(LEADER, 5);
        Ping ping = new Ping(session, 0, false, List.of());
        follower.tick(2);
        follower.receive(1, OTHER, ping);
        assertEquals(0, pings());
        follower.receive(1, LEADER, ping);
        assertEquals(1, pings());
        assertEquals(7, follower.liveness.dueTick());

        follower.tick(2);
        follower.receive(1, LEADER, ping);
        assertEquals(0, pings(), "it is too early");
        follower.tick(1);
        follower.receive(1, LEADER, ping);
        assertEquals(1, pings());

        follower.tick(4);
        assertEquals(0, pings());
        follower.tick(1);
        assertEquals(1, pings(), "the timer takes over");
    }

    private long pings() {
        return follower.take().stream().filter(Ping.class::isInstance).count();
    }

    @Test
    void graceOfAPauseShrinksByOneTickInTen() {
        leader.tick(10);
        leader.liveness.onPause();
        assertEquals(4, leading.graceTicks());
        leader.tick(10);
        assertEquals(3, leading.graceTicks());
        leader.tick(50);
        assertEquals(0, leading.graceTicks());
    }

    @Test
    void idsSkipZero() {
        PeerLiveness liveness = new Loop(LEADER, -2).liveness;
        assertEquals(List.of(-1L, 1L, 2L), List.of(liveness.nextId(), liveness.nextId(), liveness.nextId()));
    }

    @Test
    void lapseQueuesTheGroupsByTheirClientsAndTurns() {
        List<GroupLiveness> groups = new ArrayList<>();
        for (int group = 3; group < 10; group++) {
            groups.add(follower.start(group, /* isPaced= */ group != 9));
            groups.getLast().join(LEADER, leading.endpoint(), TERM, /* succeedsFirst= */ group > 4);
        }
        groups.get(1).onWrite();
        groups.get(3).onWrite();
        groups.get(4).onClientWaiting();
        groups.get(5).setHasWaitingRequests(true);
        leading.onClientWaiting();
        run(4);

        follower.liveness.onConnectionRefused(LEADER.brokerId());
        assertEquals(
                List.of(
                        Priority.NORMAL,
                        Priority.STANDBY,
                        Priority.DESIGNATED,
                        Priority.WRITERS,
                        Priority.CLIENTS,
                        Priority.CLIENTS,
                        Priority.IMMEDIATE),
                groups.stream().map(group -> group.queuedAs).toList());
        assertEquals(Priority.CLIENTS, first.queuedAs, "the leader has announced its client");
        second.onClientWaiting();
        assertEquals(Priority.CLIENTS, second.queuedAs);
    }

    @Test
    void writeCountsAsRecentForTenTimeouts() {
        run(5);
        first.onWrite();
        run(99);
        assertTrue(first.hasRecentWrites());
        run(1);
        assertFalse(first.hasRecentWrites());
    }

    @Test
    void closedReplicaNeitherKeepsNorGetsAPermit() {
        assertTrue(first.tryAcquirePermit(Priority.NORMAL));
        second.requestImmediatePermit();
        first.close();
        second.close();
        follower.tick(1);
        assertFalse(first.hasPermit);
        assertEquals(List.of(), follower.permits);
    }

    @Test
    void repetitionsBackOffUntilTheLastOneIsAcknowledged() {
        first.withdraw();
        long firstId = lastWakeId();
        assertEquals(List.of(0, 2, 6, 14, 30, 50), ticksWithRepetitions(60));

        second.wakeLeader();
        follower.take();
        follower.receive(1, LEADER, new WakeAck(firstId));
        assertEquals(List.of(0, 2), ticksWithRepetitions(4));
    }

    private List<Integer> ticksWithRepetitions(int ticks) {
        List<Integer> repeatedAt = new ArrayList<>();
        for (int tick = 0; tick < ticks; tick++) {
            follower.receive(1, LEADER, new Ping(session, 0, false, List.of()));
            if (follower.take().getFirst() instanceof Wake) {
                repeatedAt.add(tick);
            }
            follower.tick(1);
        }
        return repeatedAt;
    }

    @Test
    void replicaThatFindsALeaderStopsProbingAbsentVoters() {
        GroupLiveness waiting = follower.start(3);
        assertFalse(waiting.isAbsent(OTHER));
        follower.tick(10);
        waiting.awaitMajority(List.of(FOLLOWER, OTHER));
        waiting.join(LEADER, leading.endpoint(), TERM, true);
        follower.tick(102);
        follower.take();
        follower.tick(8);
        assertEquals(0, pings());
    }
}
