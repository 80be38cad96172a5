package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class MembershipRulesTest {
    private static final Configuration MEMBERS = new Configuration(Replicas.replicas(1, 2, 3), Replicas.replicas(4));
    private static final Configuration PROMOTED = Replicas.voters(1, 2, 3, 4);

    private final GroupState state = Replicas.state(1, Replicas.log(new HardState(2, null), MEMBERS, 1, 1, 2, 2));
    private final PeerSet peers = new PeerSet();
    private final MembershipRules rules = new MembershipRules(state, peers);
    private final Effects out = new Effects();

    MembershipRulesTest() {
        peers.syncWithConfiguration(state, 0);
    }

    private PeerProgress learner() {
        return Objects.requireNonNull(peers.find(Replicas.replica(4)));
    }

    @Test
    void requiresCommitInCurrentTerm() {
        state.advanceCommit(2, out);
        assertEquals(ChangeRejectReason.NOT_YET_COMMITTED_IN_TERM, rules.validate(Replicas.voters(1, 2, 3)));
        state.advanceCommit(3, out);
        assertNull(rules.validate(Replicas.voters(1, 2, 3)), "the learner leaves");
    }

    @Test
    void requiresPreviousChangeCommitted() {
        state.advanceCommit(4, out);
        Configuration without = Replicas.voters(1, 2, 3);
        state.append(new Entry(5, 2, EntryKind.CONFIGURATION, without.encode(), without), out);
        assertEquals(ChangeRejectReason.CHANGE_IN_PROGRESS, rules.validate(Replicas.voters(1, 2)));
        state.advanceCommit(5, out);
        assertNull(rules.validate(Replicas.voters(1, 2)));
    }

    @Test
    void promotesOnlyCaughtUpLearner() {
        state.advanceCommit(3, out);
        assertEquals(ChangeRejectReason.NOT_CAUGHT_UP, rules.validate(PROMOTED), "match index is unknown");
        learner().advanceMatch(2);
        learner().becomeReplicate();
        rules.onRoundStart();
        assertEquals(ChangeRejectReason.NOT_CAUGHT_UP, rules.validate(PROMOTED), "it lags behind the commit");
        learner().advanceMatch(3);
        state.advanceCommit(4, out);
        assertTrue(rules.isCaughtUp(learner()), "entries committed since the last round may be in flight");
        assertNull(rules.validate(PROMOTED));
        rules.onRoundStart();
        assertFalse(rules.isCaughtUp(learner()));
        learner().advanceMatch(4);
        for (int i = 0; i < Replicas.SETTINGS.electionTicksMin(); i++) {
            state.advance(1);
        }
        assertEquals(ChangeRejectReason.NOT_CAUGHT_UP, rules.validate(PROMOTED), "learner is unresponsive");
        learner().recordContact(state.tick());
        assertNull(rules.validate(PROMOTED));
        learner().becomeProbe(5, 99);
        assertEquals(ChangeRejectReason.NOT_CAUGHT_UP, rules.validate(PROMOTED), "learner is being probed");
    }

    @Test
    void promotesALearnerThatLagsByLessThanAnElectionTimeout() {
        state.advanceCommit(3, out);
        rules.onRoundStart();
        state.advanceCommit(4, out);
        state.advance(Replicas.SETTINGS.electionTicksMin() - 1);
        rules.onRoundStart();
        learner().advanceMatch(3);
        learner().becomeReplicate();
        learner().recordContact(state.tick());
        assertFalse(rules.isCaughtUp(learner()));
        assertNull(rules.validate(PROMOTED));

        state.advance(1);
        assertFalse(rules.keepsUp(learner()), "the catch-up round is over");
        rules.onRoundStart();
        assertTrue(rules.keepsUp(learner()), "it has completed the previous round");

        state.append(new Entry(5, 2, EntryKind.CONFIGURATION, MEMBERS.encode(), MEMBERS), out);
        state.advanceCommit(5, out);
        state.advance(Replicas.SETTINGS.electionTicksMin());
        learner().recordContact(state.tick());
        rules.onRoundStart();
        learner().advanceMatch(4);
        assertFalse(rules.keepsUp(learner()), "it has reached index 4 too late");
    }

    @Test
    void voterWhoseAppendsMayBeDeferredHasATickToReachTheCommit() {
        PeerProgress voter = Objects.requireNonNull(peers.find(Replicas.replica(2)));
        voter.becomeReplicate();
        voter.advanceMatch(2);
        state.advance(5);
        state.advanceCommit(3, out);
        rules.onRoundStart();
        state.advanceCommit(4, out);
        rules.onRoundStart();
        voter.recordReplication(state.tick() - 1);
        assertFalse(rules.isCaughtUp(voter), "it lacks the commit of the previous round");
        voter.advanceMatch(3);
        assertTrue(rules.isCaughtUp(voter));

        voter.setHasReaders(true);
        assertFalse(rules.isCaughtUp(voter), "its appends are not deferred");
        voter.setHasReaders(false);
        voter.recordReplication(state.tick() - 2);
        assertFalse(rules.isCaughtUp(voter), "it has stopped acknowledging");
        voter.recordReplication(state.tick());
        state.advance(1);
        assertFalse(rules.isCaughtUp(voter), "no append is deferred for a whole tick");

        state.append(new Entry(5, 2, EntryKind.CONFIGURATION, MEMBERS.encode(), MEMBERS), out);
        voter.advanceMatch(4);
        state.advanceCommit(5, out);
        rules.onRoundStart();
        assertFalse(rules.isCaughtUp(voter), "it was not sent the last entry");
    }

    @Test
    void rejectsInvalidChanges() {
        state.advanceCommit(4, out);
        assertEquals(ChangeRejectReason.NOT_ONE_REPLICA, rules.validate(MEMBERS));
        assertEquals(ChangeRejectReason.NOT_ONE_REPLICA, rules.validate(Replicas.voters(1, 2)));
        assertEquals(
                ChangeRejectReason.NOT_A_LEARNER,
                rules.validate(new Configuration(Replicas.replicas(1, 2, 3, 5), Replicas.replicas(4))));
        assertEquals(
                ChangeRejectReason.NO_VOTER_LEFT,
                rules.validate(new Configuration(List.of(), Replicas.replicas(1, 2))));
    }
}
