package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * A broker that lost its disk returns as a new replica, whose messages must not count for the old one
 * (etcd-io/etcd#13509). The same holds for a broker that has deleted one log and created another.
 */
class IdentityTest {
    private static final Configuration VOTERS = Replicas.voters(1, 2, 3);
    private static final ReplicaId WIPED = new ReplicaId(2, new UUID(77, 77));

    private static final ReplicaId LEARNER = Replicas.replica(4);
    private static final long LATER_LOG = 7;

    private final Effects out = new Effects();
    private final RaftCore core = Replicas.core(1, RecoveredLog.empty(VOTERS));

    private void step(Input input) {
        core.step(input, out);
        Persist persist = out.persist();
        out.clear();
        if (persist != null) {
            core.step(new Input.Persisted(persist.seq()), out);
            out.clear();
        }
    }

    private void receive(ReplicaId from, RaftMessage message) {
        step(new Input.Received(from, message));
    }

    private void campaign() {
        for (int i = 0; core.status().role() == Role.FOLLOWER; i++) {
            assertTrue(i < 100, "does not campaign");
            step(new Input.Tick());
        }
    }

    @Test
    void wipedReplicaVotesAreIgnored() {
        campaign();
        receive(WIPED, new RaftMessage.PreVoteResponse(0, 1, true));
        assertEquals(Role.PRE_CANDIDATE, core.status().role());
        receive(Replicas.replica(3), new RaftMessage.PreVoteResponse(0, 1, true));
        assertEquals(Role.CANDIDATE, core.status().role());
        receive(WIPED, new RaftMessage.VoteResponse(1, true));
        assertEquals(Role.CANDIDATE, core.status().role());
        receive(Replicas.replica(2), new RaftMessage.VoteResponse(1, true));
        assertEquals(Role.LEADER, core.status().role());
    }

    @Test
    void wipedReplicaAcksDoNotCommit() {
        becomeLeader();
        receive(WIPED, new RaftMessage.AppendAccepted(1, 1, 1));
        receive(WIPED, new RaftMessage.HeartbeatResponse(1, 1, 1));
        assertEquals(0, core.commitIndex());
        receive(Replicas.replica(2), new RaftMessage.AppendAccepted(1, 1, 1));
        assertEquals(1, core.commitIndex());
    }

    private void becomeLeader() {
        campaign();
        receive(Replicas.replica(3), new RaftMessage.PreVoteResponse(0, 1, true));
        receive(Replicas.replica(3), new RaftMessage.VoteResponse(1, true));
        assertEquals(Role.LEADER, core.status().role());
    }

    /** The old incarnation remains a voter until it is removed. */
    @Test
    void wipedLearnerDoesNotCountAsOldVoter() {
        becomeLeader();
        receive(Replicas.replica(3), new RaftMessage.AppendAccepted(1, 2, 1));
        assertEquals(1, core.commitIndex());
        step(new Input.ChangeMembership(1, new Configuration(VOTERS.voters(), List.of(WIPED))));
        assertEquals(2, core.status().lastIndex());
        receive(WIPED, new RaftMessage.AppendAccepted(1, 3, 2));
        assertEquals(1, core.commitIndex());
        receive(Replicas.replica(2), new RaftMessage.AppendAccepted(1, 1, 2));
        assertEquals(2, core.commitIndex());
    }

    @Test
    void votesOfALaterLogAreIgnored() {
        campaign();
        receiveFromLaterLog(2, new RaftMessage.PreVoteResponse(0, 1, true));
        assertEquals(Role.PRE_CANDIDATE, core.status().role());

        receive(Replicas.replica(3), new RaftMessage.PreVoteResponse(0, 1, true));
        receiveFromLaterLog(2, new RaftMessage.VoteResponse(1, true));
        assertEquals(Role.CANDIDATE, core.status().role());
    }

    @Test
    void laterLogOfAVoterCommitsNothingAndIsReportedAsLost() {
        becomeLeader();

        receiveFromLaterLog(2, new RaftMessage.AppendAccepted(1, 1, 1));
        receiveFromLaterLog(2, new RaftMessage.HeartbeatResponse(1, 1, 1));

        assertEquals(0, core.commitIndex());
        assertEquals(PeerStatus.MemberType.LOST_VOTER, core.peers().getFirst().memberType());

        // The other response was a delayed one.
        receive(Replicas.replica(2), new RaftMessage.AppendAccepted(1, 1, 1));
        assertEquals(1, core.commitIndex());
        assertEquals(PeerStatus.MemberType.VOTER, core.peers().getFirst().memberType());
    }

    @Test
    void laterLogOfAVoterKeepsNoLeaderInOffice() {
        becomeLeader();

        for (int tick = 0; tick < Replicas.SETTINGS.electionTicksMin(); tick++) {
            receiveFromLaterLog(2, new RaftMessage.HeartbeatResponse(1, 1, 0));
            receiveFromLaterLog(3, new RaftMessage.ObserverHello(1, 0, 0));
            step(new Input.Tick());
        }

        assertEquals(Role.FOLLOWER, core.role());
    }

    @Test
    void promotionNamesTheLogThatHasCaughtUp() {
        addLearner();
        receive(LEARNER, new RaftMessage.AppendAccepted(1, 3, 2));

        // The learner's broker replaces its log, and what the first one has stored no longer counts.
        receiveFromLaterLog(4, new RaftMessage.HeartbeatResponse(1, 2, 0));
        assertEquals(0, core.peers().getLast().matchIndex());
        receive(LEARNER, new RaftMessage.AppendAccepted(1, 3, 2));
        assertFalse(promoteLearner());

        receiveFromLaterLog(4, new RaftMessage.AppendAccepted(1, 4, 2));
        assertTrue(promoteLearner());
        assertEquals(
                List.of(0L, 0L, 0L, LATER_LOG), core.status().configuration().voterLogIds());
    }

    @Test
    void learnerIsPromotedOnlyOnceItKnowsThatItIsAMember() {
        addLearner();

        receive(LEARNER, new RaftMessage.AppendAccepted(1, 3, 1));
        assertTrue(core.peers().getLast().isCaughtUp());
        assertFalse(promoteLearner());

        receive(LEARNER, new RaftMessage.AppendAccepted(1, 3, 2));
        assertTrue(promoteLearner());
    }

    @Test
    void laterLogNeverCampaignsInAConfigurationOfTheFormerOne() {
        RaftCore rebuilt = Replicas.core(2, LATER_LOG, RecoveredLog.empty(Replicas.voters(2)));

        for (int i = 0; i < 200; i++) {
            rebuilt.step(new Input.Tick(), out);
        }
        rebuilt.step(new Input.Received(Replicas.replica(1), new RaftMessage.TimeoutNow(1)), out);

        assertEquals(Role.FOLLOWER, rebuilt.role());
        assertFalse(rebuilt.status().isVoter() || rebuilt.status().isMember() || rebuilt.isMember());
    }

    /** Commits the learner at index 2. The latest heartbeat round began when index 1 was committed. */
    private void addLearner() {
        becomeLeader();
        receive(Replicas.replica(3), new RaftMessage.AppendAccepted(1, 2, 1));
        for (int tick = 0; tick < Replicas.SETTINGS.heartbeatTicks(); tick++) {
            step(new Input.Tick());
        }
        step(new Input.ChangeMembership(1, new Configuration(VOTERS.voters(), List.of(LEARNER))));
        receive(Replicas.replica(3), new RaftMessage.AppendAccepted(1, 2, 2));
        assertEquals(2, core.commitIndex());
    }

    private boolean promoteLearner() {
        step(new Input.ChangeMembership(2, Replicas.voters(1, 2, 3, 4)));
        return core.status().configuration().isVoter(LEARNER);
    }

    private void receiveFromLaterLog(int broker, RaftMessage message) {
        step(new Input.Received(Replicas.replica(broker), LATER_LOG, message));
    }

    @Test
    void wipedReplicaNeverCampaigns() {
        RaftCore wiped = new RaftCore(
                Replicas.SETTINGS, WIPED, RecoveredLog.empty(VOTERS), new Replicas.TestFactory(), new Random(1));
        for (int i = 0; i < 200; i++) {
            wiped.step(new Input.Tick(), out);
            assertEquals(Role.FOLLOWER, wiped.status().role());
        }
        wiped.step(new Input.Received(Replicas.replica(1), new RaftMessage.TimeoutNow(1)), out);
        assertEquals(Role.FOLLOWER, wiped.status().role());
        assertEquals(
                0,
                out.sends().stream()
                        .filter(send -> !(send.message() instanceof RaftMessage.ObserverHello))
                        .count());
    }
}
