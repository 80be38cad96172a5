package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SnapshotSenderTest {
    private final GroupState state =
            Replicas.state(1, Replicas.log(new HardState(2, null), Replicas.voters(1, 2), 1, 1, 1, 2, 2, 2));
    private final HeartbeatRounds rounds = new HeartbeatRounds(Replicas.SETTINGS);
    private final SnapshotSender sender = new SnapshotSender(state, rounds);
    private final PeerProgress peer = new PeerProgress(Replicas.replica(2), 7, 1, 0, 0);
    private final Effects out = new Effects();

    SnapshotSenderTest() {
        state.advanceCommit(5, out);
        state.log.onStored(5, Long.MAX_VALUE);
        state.advanceLogStart(snapshot(2, 1), out);
        rounds.beginPeriodic(0);
        sender.begin(peer, out);
    }

    private static SnapshotMetadata snapshot(long index, int term) {
        return new SnapshotMetadata(new EntryId(index, term), 0, Replicas.voters(1, 2), new byte[0]);
    }

    private static SnapshotChunk chunk(long snapshotIndex, int term, long position, int bytes, boolean isLast) {
        return new SnapshotChunk(snapshot(snapshotIndex, term), position, new byte[bytes], isLast);
    }

    private void read(SnapshotChunk chunk) {
        out.clear();
        sender.onSnapshotRead(peer, new Input.SnapshotRead(peer.id, peer.session(), chunk), out);
    }

    private void progress(long position) {
        out.clear();
        sender.onProgress(peer, new RaftMessage.SnapshotProgress(2, peer.session(), position), out);
    }

    /** Acknowledges the latest heartbeat round and starts the next. */
    private void round() {
        peer.onHeartbeatAck(rounds.latest());
        rounds.beginPeriodic(0);
        out.clear();
        sender.onRoundStart(peer, Objects.requireNonNull(peer.transfer()), out);
    }

    @Test
    void sendsOneChunkAtATime() {
        assertEquals(0, out.snapshotReads().getFirst().position());
        read(chunk(3, 1, 0, 10, false));
        assertEquals(1, out.sends().size());
        assertEquals(List.of(), out.snapshotReads());
        progress(0);
        assertEquals(List.of(), out.snapshotReads(), "stale response");
        progress(10);
        assertEquals(10, out.snapshotReads().getFirst().position());
        progress(10);
        assertEquals(List.of(), out.snapshotReads(), "duplicate response");
        read(chunk(3, 1, 10, 1, true));
        progress(11);
        assertEquals(List.of(), out.snapshotReads(), "transfer is complete");
        peer.becomeReplicate();
        assertEquals(4, peer.nextIndex());
    }

    @Test
    void resendsLostChunkToResponsivePeer() {
        read(chunk(3, 1, 0, 10, false));
        for (int i = 0; i < 3 * SnapshotSender.CHUNK_TIMEOUT_ROUNDS; i++) {
            rounds.beginPeriodic(0);
            sender.onRoundStart(peer, Objects.requireNonNull(peer.transfer()), out);
        }
        assertEquals(1, out.sends().size(), "no resend to an unresponsive peer");
        round();
        assertEquals(1, out.sends().size());
        round();
        assertEquals(0, out.sends().size(), "no resend before the timeout");
    }

    @Test
    void restartsWhenPeerLosesProgress() {
        long session = peer.session();
        read(chunk(3, 1, 0, 10, false));
        progress(10);
        read(chunk(3, 1, 10, 10, false));
        progress(0);
        assertEquals(0, out.snapshotReads().getFirst().position());
        assertTrue(peer.session() > session);
    }

    @Test
    void skipsSnapshotOlderThanLogStart() {
        state.advanceLogStart(snapshot(4, 2), out);
        read(chunk(3, 1, 0, 10, false));
        assertEquals(List.of(), out.sends());
        round();
        assertEquals(0, out.snapshotReads().size(), "the peer has not responded since");
        round();
        assertEquals(1, out.snapshotReads().size());
    }

    @Test
    void restartsWhenLogStartPassesSnapshot() {
        read(chunk(3, 1, 0, 10, false));
        state.advanceLogStart(snapshot(4, 2), out);
        round();
        round();
        assertEquals(0, out.snapshotReads().getFirst().position());
    }

    @Test
    void probesPeerThatNeedsNoSnapshot() {
        read(chunk(3, 1, 0, 10, false));
        peer.advanceMatch(2);
        round();
        assertEquals(PeerProgress.State.PROBE, peer.state());
    }

    @Test
    void ignoresStaleSessions() {
        long earlier = peer.session();
        sender.begin(peer, out);
        out.clear();
        sender.onSnapshotRead(peer, new Input.SnapshotRead(peer.id, earlier, chunk(3, 1, 0, 1, true)), out);
        sender.onProgress(peer, new RaftMessage.SnapshotProgress(2, earlier, 1), out);
        assertEquals(List.of(), out.sends());
        assertEquals(List.of(), out.snapshotReads());
        read(chunk(3, 1, 0, 10, false));
        out.clear();
        sender.onProgress(peer, new RaftMessage.SnapshotProgress(2, earlier, 10), out);
        assertEquals(List.of(), out.snapshotReads(), "stale session");
    }

    @Test
    void haltsOnInconsistentChunk() {
        assertThrows(InvariantViolation.class, () -> read(chunk(3, 2, 0, 1, true)), "wrong term");
        assertThrows(InvariantViolation.class, () -> read(chunk(6, 2, 0, 1, true)), "not committed");
        assertThrows(InvariantViolation.class, () -> read(chunk(3, 1, 5, 1, true)), "wrong position");
        assertThrows(InvariantViolation.class, () -> read(chunk(3, 1, 0, 0, false)), "empty non-final chunk");
    }

    @Test
    void pinsEntriesForRecoveringPeer() {
        read(chunk(3, 1, 0, 10, true));
        assertEquals(3, peer.pinnedIndex());
        peer.becomeReplicate();
        assertEquals(3, peer.pinnedIndex());
        peer.advanceMatch(5);
        assertEquals(5, peer.pinnedIndex());
        peer.onCaughtUp();
        assertEquals(Long.MAX_VALUE, peer.pinnedIndex());
    }
}
