package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import org.junit.jupiter.api.Test;

class CampaignReasonTest {
    private RaftCore core = inTerm(2);

    private static RaftCore inTerm(int term) {
        return Replicas.core(1, Replicas.log(new HardState(term, null), Replicas.voters(1, 2, 3)));
    }

    private void step(Input input) {
        Effects effects = new Effects();
        core.step(input, effects);
        Persist write = effects.persist();
        if (write != null) {
            step(new Input.Persisted(write.seq()));
        }
    }

    private void receive(RaftMessage message) {
        step(new Input.Received(Replicas.replica(2), message));
    }

    private void tickWhile(Role role) {
        for (int i = 0; i < 1_000 && core.role() == role; i++) {
            step(new Input.Tick());
        }
    }

    private void assertWinsWith(CampaignReason expected) {
        tickWhile(Role.FOLLOWER);
        int term = core.status().term();
        receive(new RaftMessage.PreVoteResponse(term, term + 1, true));
        receive(new RaftMessage.VoteResponse(core.status().term(), true));
        assertEquals(Role.LEADER, core.role());
        assertEquals(expected, core.status().campaignReason());
    }

    @Test
    void firstElection() {
        core = inTerm(0);
        assertWinsWith(CampaignReason.NEW_PARTITION);
    }

    @Test
    void restartAndLossOfTheQuorum() {
        assertWinsWith(CampaignReason.RESTART);
        tickWhile(Role.LEADER);
        assertWinsWith(CampaignReason.QUORUM_LOST);
    }

    @Test
    void refusedConnection() {
        receive(new RaftMessage.Heartbeat(2, 1, 0));
        step(new Input.ConnectionRefused(Replicas.replica(2)));
        assertWinsWith(CampaignReason.LEADER_UNREACHABLE);
    }

    @Test
    void silenceAfterALiftedSuspicion() {
        receive(new RaftMessage.Heartbeat(2, 1, 0));
        step(new Input.ConnectionRefused(Replicas.replica(2)));
        receive(new RaftMessage.Heartbeat(2, 1, 0));
        assertWinsWith(CampaignReason.LEADER_TIMEOUT);
    }

    @Test
    void transferKeepsItsReasonThroughASplitVote() {
        receive(new RaftMessage.TimeoutNow(2, CampaignReason.DRAIN));
        tickWhile(Role.CANDIDATE);
        assertWinsWith(CampaignReason.DRAIN);
    }

    @Test
    void failedCampaignOfAnotherReplicaIsUnknown() {
        receive(new RaftMessage.Heartbeat(2, 1, 0));
        receive(new RaftMessage.RequestVote(3, 0, 0, true));
        assertWinsWith(CampaignReason.UNKNOWN);
    }

    @Test
    void forcedQuorum() {
        step(new Input.ForceQuorum(new EntryId(0, 0), 9, List.of(), List.of(), List.of()));
        assertWinsWith(CampaignReason.RECOVERY);
    }
}
