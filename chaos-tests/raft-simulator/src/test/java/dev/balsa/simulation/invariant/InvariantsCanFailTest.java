package dev.balsa.simulation.invariant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.ClusterObserver.Iteration;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.cluster.TestContexts;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.oracle.ClientHistory;
import dev.balsa.simulation.oracle.CommittedLog;
import dev.balsa.simulation.oracle.ReadHistory;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that each checker detects a violation and, in most cases, accepts a similar valid event. Uses a cluster in
 * which two nodes have committed a few entries and the third has been isolated from the start.
 */
class InvariantsCanFailTest {
    private static final SnapshotMetadata BEGINNING = SnapshotMetadata.initial(Configuration.EMPTY);

    private final SimContext context = TestContexts.faultFree(1, 3);
    private final SimCluster cluster = new SimCluster(context);
    private final CommittedLog committed = new CommittedLog(context);
    private final SimEntryFactory entries = new SimEntryFactory();
    private final SimNode isolated = cluster.node(2);
    private SimNode leader = cluster.node(0);
    private SimNode follower = cluster.node(1);

    @BeforeEach
    void commitSomething() {
        context.observers().add(committed);
        context.observers().addAll(Invariants.of(cluster, committed));
        for (int other = 0; other < 2; other++) {
            cluster.network().cut(other, 2);
            cluster.network().cut(2, other);
        }
        cluster.nodes().forEach(SimNode::start);
        context.queue().runUntil(5_000_000);
        leader = Objects.requireNonNull(cluster.leader());
        follower = cluster.node(1 - leader.number());
        for (int i = 0; i < 5; i++) {
            leader.propose(i, List.of(new SimEntryFactory.Records(i, 2, SimEntryFactory.HEADER_BYTES)));
        }
        context.queue().runUntil(6_000_000);
        assertEquals(6, committed.lastIndex());
        assertEquals(6, follower.status().commitIndex());
        assertEquals(0, isolated.log().lastIndex());
    }

    @Test
    void i18DeferredAppendIsOvertakenLateOrNeeded() {
        Entry last = leader.log().get(leader.log().lastIndex());
        var append = new RaftMessage.AppendEntries(last.term(), 1, last.index() - 1, last.term(), 0, List.of(last));
        List<Effects.Send> toIsolated = List.of(new Effects.Send(isolated.id(), append));
        List<Effects.Send> toFollower = List.of(new Effects.Send(follower.id(), append));
        DeferralBounds checker = new DeferralBounds(context);
        checker.onSubmit(leader, toIsolated);
        checker.onSubmitted(leader, toIsolated);

        Effects.Send later = new Effects.Send(isolated.id(), new RaftMessage.Heartbeat(last.term(), 1, 0));
        checker.onSubmit(leader, List.of(later));
        assertThrows(InvariantViolation.class, () -> checker.onSend(leader, later));

        context.queue().runUntil(6_100_000);
        assertThrows(InvariantViolation.class, () -> checker.onSend(leader, toIsolated.getFirst()));

        DeferralBounds other = new DeferralBounds(context);
        other.onSubmit(leader, toFollower);
        assertThrows(InvariantViolation.class, () -> other.onSubmitted(leader, toFollower));
    }

    @Test
    void i1TwoLeadersInOneTerm() {
        ElectionSafety checker = new ElectionSafety();
        checker.onIteration(iteration(leader, leading(leader, 7), null));
        checker.onIteration(iteration(leader, leading(leader, 7), null));
        checker.onIteration(iteration(follower, leading(follower, 8), null));
        assertViolates("I1", () -> checker.onIteration(iteration(follower, leading(follower, 7), null)));
    }

    @Test
    void i1NonVoterLeader() {
        ElectionSafety checker = new ElectionSafety();
        RaftStatus nonVoter =
                withConfiguration(leading(leader, 9), Configuration.ofVoters(List.of(follower.id(), isolated.id())));
        assertViolates("I1", () -> checker.onIteration(new Iteration(leader, following(nonVoter), nonVoter, null)));
    }

    @Test
    void i2TwoVotesInOneTerm() {
        OneVotePerTerm checker = new OneVotePerTerm();
        checker.onSend(follower, vote(leader, 9));
        checker.onSend(follower, vote(leader, 9));
        checker.onSend(follower, vote(isolated, 10));
        assertViolates("I2", () -> checker.onSend(follower, vote(isolated, 9)));
    }

    @Test
    void i2LeaderWithoutAMajority() {
        OneVotePerTerm checker = new OneVotePerTerm();
        RaftStatus before = leader.status();
        assertViolates(
                "I2",
                () -> checker.onIteration(new Iteration(follower, following(before), leading(follower, 9), null)));
        checker.onSend(leader, vote(follower, 9));
        checker.onIteration(new Iteration(follower, following(before), leading(follower, 9), null));
    }

    @Test
    void i3LeaderTruncates() {
        LeaderAppendOnly checker = new LeaderAppendOnly();
        Persist truncation = write(6);
        checker.onWrite(leader, following(leader.status()), leading(leader, 7), truncation);
        assertViolates("I3", () -> checker.onWrite(leader, leading(leader, 7), leading(leader, 7), truncation));
    }

    @Test
    void i4OneIdentityTwoEntries() {
        LogMatching checker = new LogMatching();
        Entry known = leader.log().get(3);
        checker.onIteration(iteration(leader, leader.status(), write(0, known)));
        checker.onIteration(iteration(follower, follower.status(), write(0, known)));
        Entry other = entries.create(
                leader.log().get(2), 3, known.term(), new SimEntryFactory.Records(77, 2, SimEntryFactory.HEADER_BYTES));
        assertViolates("I4", () -> checker.onIteration(iteration(follower, follower.status(), write(0, other))));
    }

    @Test
    void i4OneIdentityTwoHistories() {
        LogMatching checker = new LogMatching();
        Entry known = leader.log().get(3);
        checker.onIteration(iteration(leader, leader.status(), write(0, known)));
        assertViolates("I4", () -> checker.onIteration(iteration(isolated, isolated.status(), write(0, known))));
    }

    @Test
    void i4StatusDisagreesWithLog() {
        RaftStatus wrong = with(leader.status(), leader.status().lastIndex() + 1, 0);
        assertViolates("I4", () -> new LogMatching().onIteration(iteration(leader, wrong, null)));
    }

    @Test
    void i5LeaderLacksCommittedEntry() {
        LeaderCompleteness checker = new LeaderCompleteness(cluster, committed);
        int term = leader.status().term();
        checker.onIteration(new Iteration(follower, following(follower.status()), leading(follower, term + 1), null));
        checker.onIteration(new Iteration(isolated, following(isolated.status()), leading(isolated, term), null));
        assertViolates(
                "I5",
                () -> checker.onIteration(
                        new Iteration(isolated, following(isolated.status()), leading(isolated, term + 1), null)));
    }

    @Test
    void i6AnotherEntryIsApplied() {
        StateMachineSafety checker = new StateMachineSafety(committed);
        checker.onApplied(follower, List.of(committed.get(3)));
        Entry other = entries.create(
                BEGINNING, 3, committed.get(3).term(), new SimEntryFactory.Records(9, 1, SimEntryFactory.HEADER_BYTES));
        assertViolates("I6", () -> checker.onApplied(follower, List.of(other)));
        assertViolates("I6", () -> checker.onApplied(follower, List.of(entries.noop(BEGINNING, 7, 1))));
    }

    @Test
    void i7CommitDecreasesOrDiverges() {
        CommitMonotonic checker = new CommitMonotonic(committed);
        RaftStatus now = follower.status();
        checker.onIteration(new Iteration(follower, with(now, 6, 2), with(now, 6, 6), null));
        assertViolates(
                "I7", () -> checker.onIteration(new Iteration(follower, with(now, 6, 6), with(now, 6, 5), null)));
        assertViolates(
                "I7", () -> checker.onIteration(new Iteration(isolated, with(now, 6, 0), with(now, 6, 1), null)));
    }

    @Test
    void i8CommitWithoutADurableMajority() {
        CommitNeedsDurableMajority checker = new CommitNeedsDurableMajority(cluster);
        checker.onCommitted(leader, committed.get(6));
        assertViolates("I8", () -> checker.onCommitted(leader, entries.noop(committed.get(6), 7, 1)));
    }

    @Test
    void i8LeaderCommitsAnEarlierTerm() {
        CommitNeedsDurableMajority checker = new CommitNeedsDurableMajority(cluster);
        int term = leader.status().term();
        RaftStatus own = leading(leader, term);
        checker.onIteration(new Iteration(leader, with(own, 6, 2), with(own, 6, 6), null));
        RaftStatus next = leading(leader, term + 1);
        assertViolates(
                "I8", () -> checker.onIteration(new Iteration(leader, with(next, 6, 2), with(next, 6, 6), null)));
    }

    @Test
    void i9CommittedEntriesAreTruncated() {
        CommittedNotTruncated checker = new CommittedNotTruncated(committed);
        RaftStatus aware = follower.status();
        RaftStatus unaware = with(aware, 6, 0);
        checker.onWrite(follower, aware, aware, write(7));
        assertViolates("I9", () -> checker.onWrite(follower, aware, aware, write(6)));
        assertViolates("I9", () -> checker.onWrite(follower, unaware, unaware, write(6)));
        RaftStatus left = following(with(leading(follower, committed.commitTerm(6) - 1), 6, 0));
        checker.onWrite(follower, left, left, write(6));
    }

    @Test
    void i10SendBeforePersist() {
        PersistBeforeSend checker = new PersistBeforeSend(cluster);
        int term = leader.status().term();
        checker.onSend(follower, send(leader, new RaftMessage.AppendAccepted(term, 1, 6)));
        assertViolates("I10", () -> checker.onSend(follower, send(leader, new RaftMessage.AppendAccepted(term, 1, 7))));
        assertViolates(
                "I10", () -> checker.onSend(isolated, send(leader, new RaftMessage.HeartbeatResponse(term, 1, 1))));
        checker.onSend(follower, vote(leader, term));
        assertViolates("I10", () -> checker.onSend(follower, vote(isolated, term)));
        assertViolates("I10", () -> checker.onSend(follower, vote(leader, term + 1)));
        assertViolates("I10", () -> checker.onSend(isolated, vote(leader, term)));
        assertViolates(
                "I10", () -> checker.onSend(isolated, send(leader, new RaftMessage.RequestVote(term, 6, term, false))));
        assertViolates(
                "I10",
                () -> checker.onIteration(
                        new Iteration(isolated, following(isolated.status()), leading(isolated, term + 1), null)));
    }

    @Test
    void i12OffsetsWithAGap() {
        DenseOffsets checker = new DenseOffsets(committed);
        checker.onIteration(
                iteration(leader, leader.status(), write(0, leader.log().get(3))));
        Entry gap = entries.create(
                leader.log().get(1), 3, 1, new SimEntryFactory.Records(9, 1, SimEntryFactory.HEADER_BYTES));
        assertViolates("I12", () -> checker.onIteration(iteration(leader, leader.status(), write(0, gap))));
        assertViolates("I12", () -> checker.onCommitted(leader, gap));
    }

    @Test
    void i14ConfigurationsTooFarApart() {
        ConfigurationChanges checker = new ConfigurationChanges(committed);
        RaftStatus now = leader.status();
        Configuration smaller = Configuration.ofVoters(List.of(leader.id(), follower.id()));
        Configuration alone = Configuration.ofVoters(List.of(isolated.id()));
        checker.onIteration(iteration(leader, now, write(0, configuration(7, now.term(), smaller))));
        assertViolates(
                "I14",
                () -> checker.onIteration(iteration(leader, now, write(0, configuration(7, now.term(), alone)))));
        assertViolates(
                "I14",
                () -> checker.onIteration(iteration(leader, now, write(0, configuration(7, now.term() + 1, smaller)))));
        assertViolates("I14", () -> checker.onIteration(iteration(leader, withConfiguration(now, smaller), write(0))));
    }

    @Test
    void i14TwoUncommittedConfigurations() {
        cluster.network().cut(leader.number(), follower.number());
        Configuration smaller = Configuration.ofVoters(List.of(leader.id(), follower.id()));
        leader.offer(new Input.ChangeMembership(1, smaller));
        context.queue().runUntil(6_100_000);
        assertEquals(7, leader.log().lastConfigurationIndex());
        Entry next = configuration(8, leader.status().term(), Configuration.ofVoters(List.of(leader.id())));
        ConfigurationChanges checker = new ConfigurationChanges(committed);
        assertViolates("I14", () -> checker.onIteration(iteration(leader, leader.status(), write(0, next))));
    }

    @Test
    void i16ReadThatMissesAWriteOrSeesTooMuch() {
        ClientHistory writes = new ClientHistory(context);
        for (int value = 0; value < 5; value++) {
            assertEquals(value, writes.invoke(writes.newValue()));
        }
        for (long index = 2; index <= 6; index++) {
            writes.onCommitted(leader, committed.get(index));
        }
        ReadHistory checker = new ReadHistory(writes, committed);
        long early = checker.invoke();
        writes.ack(3, committed, 5, SimEntryFactory.baseOffset(committed.get(5)));
        long late = checker.invoke();
        checker.completed(leader, early, 0);
        checker.completed(leader, late, 5);
        assertViolates("I16", () -> checker.completed(leader, late, 4));
        assertViolates("I16", () -> checker.completed(leader, early, 7));
        assertViolates("I16", () -> checker.completed(isolated, late, 5));
    }

    @Test
    void i15IndexesOutOfOrder() {
        IndexOrder checker = new IndexOrder();
        RaftStatus now = follower.status();
        checker.onIteration(iteration(follower, now, null));
        assertViolates("I15", () -> checker.onIteration(iteration(follower, with(now, 6, 5), null)));
        assertViolates("I15", () -> checker.onIteration(iteration(follower, with(now, 5, 6), null)));
        assertViolates("I15", () -> checker.onIteration(iteration(isolated, now, null)));
    }

    /** Guards against checkers that work but are never called. */
    @Test
    void i17LeaseRenewedAfterALaterElection() {
        LeaseRenewal checker = new LeaseRenewal(context);
        checker.onIteration(new Iteration(leader, following(leader.status()), leader.status(), null));
        checker.onIteration(new Iteration(follower, follower.status(), leading(follower, 9), null));
        checker.onIteration(iteration(leader, leader.status(), null));
        context.queue().runUntil(7_000_000);
        assertViolates("I17", () -> checker.onIteration(iteration(leader, leader.status(), null)));
    }

    @Test
    void allCheckersAreRegistered() {
        List<String> wired = context.observers().stream()
                .filter(Invariant.class::isInstance)
                .map(checker -> checker.getClass().getSimpleName())
                .toList();
        assertEquals(16, wired.size(), wired::toString);
        assertTrue(wired.contains("LogMatching") && wired.contains("DenseOffsets"), wired::toString);
    }

    // ---- synthetic events ---------------------------------------------------------------------------------------

    private static Iteration iteration(SimNode node, RaftStatus after, @Nullable Persist write) {
        return new Iteration(node, after, after, write);
    }

    private static Persist write(long truncateFrom, Entry... entries) {
        return new Persist(99, truncateFrom, null, List.of(entries), List.of());
    }

    private static Effects.Send send(SimNode to, RaftMessage message) {
        return new Effects.Send(to.id(), message);
    }

    private static Effects.Send vote(SimNode candidate, int term) {
        return send(candidate, new RaftMessage.VoteResponse(term, true));
    }

    private static RaftStatus leading(SimNode node, int term) {
        return copy(
                node.status(),
                Role.LEADER,
                term,
                node.id(),
                node.status().lastIndex(),
                node.status().commitIndex());
    }

    private static RaftStatus following(RaftStatus status) {
        return copy(status, Role.FOLLOWER, status.term(), null, status.lastIndex(), status.commitIndex());
    }

    private static RaftStatus with(RaftStatus status, long lastIndex, long commitIndex) {
        return copy(status, status.role(), status.term(), status.leader(), lastIndex, commitIndex);
    }

    private Entry configuration(long index, int term, Configuration members) {
        return entries.configuration(leader.log().get(6), index, term, members);
    }

    private static RaftStatus withConfiguration(RaftStatus of, Configuration by) {
        return new RaftStatus(
                of.self(),
                of.logId(),
                of.role(),
                of.term(),
                of.votedFor(),
                of.leader(),
                of.baseIndex(),
                of.lastIndex(),
                of.lastTerm(),
                of.durableIndex(),
                of.commitIndex(),
                of.tick(),
                of.quorumTick(),
                of.committedInTerm(),
                by,
                of.mayCampaign(),
                CampaignReason.UNKNOWN);
    }

    private static RaftStatus copy(
            RaftStatus of, Role role, int term, @Nullable ReplicaId leader, long lastIndex, long commitIndex) {
        return new RaftStatus(
                of.self(),
                of.logId(),
                role,
                term,
                of.votedFor(),
                leader,
                of.baseIndex(),
                lastIndex,
                of.lastTerm(),
                of.durableIndex(),
                commitIndex,
                of.tick(),
                of.quorumTick(),
                of.committedInTerm(),
                of.configuration(),
                of.mayCampaign(),
                CampaignReason.UNKNOWN);
    }

    private static void assertViolates(String id, Runnable action) {
        InvariantViolation violation = assertThrows(InvariantViolation.class, action::run);
        assertEquals(id, violation.invariant(), violation::getMessage);
    }
}
