package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class LeadershipTransferTest {
    private static final HardState VOTED = new HardState(1, null);

    private final GroupState state = Replicas.state(
            1, Replicas.log(VOTED, new Configuration(Replicas.replicas(1, 2, 3, 4), Replicas.replicas(5)), 1, 1, 1));
    private final PeerSet peers = new PeerSet();
    private final LeadershipTransfer transfer = new LeadershipTransfer(state, peers);
    private final Effects out = new Effects();

    LeadershipTransferTest() {
        peers.syncWithConfiguration(state, 0);
    }

    private PeerProgress peer(int broker) {
        return Objects.requireNonNull(peers.find(Replicas.replica(broker)));
    }

    private List<ReplicaId> timeoutNowRecipients() {
        List<ReplicaId> timeoutNowRecipients = out.sends().stream()
                .filter(send -> send.message() instanceof RaftMessage.TimeoutNow)
                .map(Effects.Send::to)
                .toList();
        out.clear();
        return timeoutNowRecipients;
    }

    @Test
    void sendsTimeoutNowOnceTargetIsCaughtUp() {
        peer(2).advanceMatch(2);
        transfer.begin(new Input.Transfer(9, Replicas.replica(2)), out);
        assertTrue(transfer.isInProgress());
        assertEquals(List.of(), timeoutNowRecipients());
        peer(3).advanceMatch(3);
        transfer.maybeSendTimeoutNow(out);
        assertEquals(List.of(), timeoutNowRecipients(), "another voter is not the target");
        peer(2).advanceMatch(3);
        transfer.maybeSendTimeoutNow(out);
        assertEquals(List.of(Replicas.replica(2)), timeoutNowRecipients());
    }

    @Test
    void defaultsToMostUpToDateLiveVoter() {
        peer(2).advanceMatch(2);
        peer(3).advanceMatch(3);
        peer(4).advanceMatch(3);
        peer(5).advanceMatch(3);
        for (int i = 0; i < Replicas.SETTINGS.electionTicksMin(); i++) {
            state.advance(1);
        }
        peer(2).recordContact(state.tick());
        peer(4).recordContact(state.tick());
        peer(5).recordContact(state.tick());
        transfer.begin(new Input.Transfer(9, null), out);
        assertEquals(List.of(Replicas.replica(4)), timeoutNowRecipients(), "3 is unresponsive, 5 is a learner");
    }

    @Test
    void abortsAfterElectionTimeout() {
        transfer.begin(new Input.Transfer(9, Replicas.replica(2)), out);
        for (int i = 1; i < Replicas.SETTINGS.electionTicksMin(); i++) {
            state.advance(1);
            transfer.tick(out);
        }
        assertTrue(transfer.isInProgress());
        state.advance(1);
        transfer.tick(out);
        assertFalse(transfer.isInProgress());
        assertEquals(List.of(new Effects.Result.TransferFailed(9, TransferFailure.TIMED_OUT)), out.results());
        transfer.onLeadershipEnded(false, 1, out);
        assertEquals(1, out.results().size(), "exactly one result");
    }

    @Test
    void higherTermSucceedsOnlyAfterTimeoutNow() {
        transfer.begin(new Input.Transfer(9, Replicas.replica(2)), out);
        state.adoptTerm(2, out);
        transfer.onLeadershipEnded(false, 1, out);
        assertEquals(List.of(new Effects.Result.TransferFailed(9, TransferFailure.LEADERSHIP_LOST)), out.results());
        out.clear();
        peer(2).advanceMatch(3);
        transfer.begin(new Input.Transfer(10, Replicas.replica(2)), out);
        transfer.onLeadershipEnded(false, 1, out);
        assertEquals(List.of(new Effects.Result.Transferred(10, 2)), out.results());
    }

    @Test
    void failsOnHalt() {
        transfer.begin(new Input.Transfer(9, Replicas.replica(2)), out);
        transfer.onLeadershipEnded(true, 1, out);
        assertEquals(List.of(new Effects.Result.TransferFailed(9, TransferFailure.HALTED)), out.results());
    }

    @Test
    void successorMustHaveCommittedEntries() {
        state.advanceCommit(2, out);
        out.clear();
        peer(2).advanceMatch(1);
        transfer.nominate(CampaignReason.UNKNOWN, out);
        assertEquals(List.of(), timeoutNowRecipients());
        peer(3).advanceMatch(2);
        transfer.nominate(CampaignReason.UNKNOWN, out);
        assertEquals(List.of(Replicas.replica(3)), timeoutNowRecipients());
    }
}
