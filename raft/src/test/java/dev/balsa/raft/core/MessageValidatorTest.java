package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.message.RaftMessage.AppendAccepted;
import dev.balsa.raft.message.RaftMessage.AppendEntries;
import dev.balsa.raft.message.RaftMessage.AppendRejected;
import dev.balsa.raft.message.RaftMessage.Heartbeat;
import dev.balsa.raft.message.RaftMessage.HeartbeatResponse;
import dev.balsa.raft.message.RaftMessage.InstallSnapshot;
import dev.balsa.raft.message.RaftMessage.ObserverHello;
import dev.balsa.raft.message.RaftMessage.PreVoteRequest;
import dev.balsa.raft.message.RaftMessage.PreVoteResponse;
import dev.balsa.raft.message.RaftMessage.RequestVote;
import dev.balsa.raft.message.RaftMessage.SnapshotProgress;
import dev.balsa.raft.message.RaftMessage.TimeoutNow;
import dev.balsa.raft.message.RaftMessage.VoteResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageValidatorTest {
    private static void assertValid(RaftMessage message) {
        assertTrue(MessageValidator.isWellFormed(message), message.toString());
    }

    private static void assertInvalid(RaftMessage message) {
        assertFalse(MessageValidator.isWellFormed(message), message.toString());
    }

    private static AppendEntries append(int term, long prevIndex, int prevTerm, Entry... entries) {
        return new AppendEntries(term, 1, prevIndex, prevTerm, 0, List.of(entries));
    }

    @Test
    void acceptsRequestsOfNewReplicas() {
        assertValid(new PreVoteRequest(0, 1, 0, 0));
        assertValid(new PreVoteResponse(0, 1, true));
        assertValid(new RequestVote(1, 0, 0, false));
        assertValid(new ObserverHello(0, 0, 0));
        assertValid(append(1, 0, 0, Replicas.entry(1, 1)));
    }

    @Test
    void rejectsInvalidTerms() {
        assertInvalid(new PreVoteRequest(-1, 0, 0, 0));
        assertInvalid(new PreVoteResponse(-1, 1, true));
        assertInvalid(new RequestVote(0, 0, 0, false));
        assertInvalid(new VoteResponse(0, true));
        assertInvalid(append(0, 0, 0));
        assertInvalid(append(-5, 0, 0));
        assertInvalid(new AppendAccepted(0, 1, 0));
        assertInvalid(new AppendRejected(0, 1, 0, 0, 0, 0));
        assertInvalid(new Heartbeat(0, 1, 0));
        assertInvalid(new HeartbeatResponse(0, 1, 0));
        assertInvalid(new ObserverHello(-1, 0, 0));
    }

    private static InstallSnapshot installSnapshot(
            int term, long index, int snapshotTerm, long position, int bytes, boolean isLast) {
        SnapshotMetadata snapshot =
                new SnapshotMetadata(new EntryId(index, snapshotTerm), 0, Replicas.voters(1), new byte[0]);
        return new InstallSnapshot(term, 1, new SnapshotChunk(snapshot, position, new byte[bytes], isLast));
    }

    @Test
    void validatesSnapshotMessages() {
        assertValid(installSnapshot(3, 9, 2, 0, 0, true));
        assertValid(installSnapshot(3, 9, 3, 7, 1, false));
        assertInvalid(installSnapshot(0, 9, 2, 0, 0, true));
        assertInvalid(installSnapshot(3, 9, 4, 0, 0, true));
        assertInvalid(installSnapshot(3, 0, 0, 0, 0, true));
        assertInvalid(installSnapshot(3, 9, 0, 0, 0, true));
        assertInvalid(installSnapshot(3, 9, 2, 0, 0, false));
        assertInvalid(installSnapshot(3, 9, 2, Long.MAX_VALUE, 1, true));
        SnapshotMetadata ofJoinedLeader = new SnapshotMetadata(new EntryId(9, 2), 0, Configuration.EMPTY, new byte[0]);
        assertValid(new InstallSnapshot(3, 1, SnapshotChunk.metadataOnly(ofJoinedLeader)));
        SnapshotMetadata withoutVoters = new SnapshotMetadata(new EntryId(9, 2), 5, Configuration.EMPTY, new byte[0]);
        assertInvalid(new InstallSnapshot(3, 1, SnapshotChunk.metadataOnly(withoutVoters)));
        assertValid(new SnapshotProgress(1, 1, 0));
        assertInvalid(new SnapshotProgress(0, 1, 0));
        assertInvalid(new SnapshotProgress(1, 1, -1));
        assertValid(new TimeoutNow(1));
        assertInvalid(new TimeoutNow(0));
    }

    @Test
    void preVoteMustProposeNextTermWithoutOverflow() {
        assertInvalid(new PreVoteRequest(4, 4, 0, 0));
        assertInvalid(new PreVoteRequest(4, 6, 0, 0));
        assertInvalid(new PreVoteRequest(Integer.MAX_VALUE, Integer.MIN_VALUE, 0, 0));
        assertValid(new PreVoteRequest(Integer.MAX_VALUE - 1, Integer.MAX_VALUE, 3, 3));
    }

    @Test
    void rejectsLogTermAboveCurrentTerm() {
        assertValid(new PreVoteRequest(4, 5, 7, 4));
        assertInvalid(new PreVoteRequest(4, 5, 7, 5));
        assertValid(new RequestVote(5, 7, 4, false));
        assertInvalid(new RequestVote(5, 7, 5, false));
        assertInvalid(new RequestVote(5, 0, 4, false));
        assertInvalid(new RequestVote(5, 7, 0, false));
        assertInvalid(new ObserverHello(4, 7, 5));
        assertInvalid(append(4, 7, 5));
    }

    @Test
    void requiresContiguousEntries() {
        assertValid(append(3, 4, 2, Replicas.entry(5, 2), Replicas.entry(6, 3)));
        assertInvalid(append(3, 4, 2, Replicas.entry(6, 2)));
        assertInvalid(append(3, 4, 2, Replicas.entry(5, 2), Replicas.entry(7, 2)));
        assertInvalid(append(3, 4, 2, Replicas.entry(5, 1)));
        assertInvalid(append(3, 4, 2, Replicas.entry(5, 3), Replicas.entry(6, 2)));
        assertInvalid(append(3, 4, 2, Replicas.entry(5, 4)));
        assertInvalid(append(3, 0, 0, Replicas.entry(1, 0)));
        assertInvalid(append(3, Long.MAX_VALUE, 2, Replicas.entry(Long.MIN_VALUE, 3)));
        assertInvalid(new AppendEntries(3, 1, 4, 2, -1, List.of()));
        assertInvalid(append(3, -4, 0));
        assertInvalid(append(3, 0, 2));
        assertInvalid(append(3, 4, 0));
    }

    @Test
    void indexesAndRoundsAreNeverNegative() {
        assertInvalid(new AppendAccepted(1, 1, -1));
        assertInvalid(new AppendRejected(1, 1, -1, 0, 0, 0));
        assertInvalid(new AppendRejected(1, 1, 1, -1, 0, 0));
        assertInvalid(new AppendRejected(1, 1, 1, 0, -1, 0));
        assertInvalid(new AppendRejected(1, 1, 1, 0, 0, -1));
        assertInvalid(new Heartbeat(1, 0, 0));
        assertInvalid(new Heartbeat(1, 1, -1));
        assertInvalid(new HeartbeatResponse(1, 0, 0));
        assertInvalid(new HeartbeatResponse(1, 1, -1));
        assertValid(new HeartbeatResponse(1, 1, 0));
    }
}
