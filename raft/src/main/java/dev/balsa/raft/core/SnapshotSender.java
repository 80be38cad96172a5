package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.message.RaftMessage;

/**
 * Leader side of InstallSnapshot: sends a snapshot one chunk at a time. The host selects the snapshot when the first
 * chunk is read. The transfer starts over if the log start passes the snapshot before it completes.
 */
final class SnapshotSender {
    /** Heartbeat rounds after which an unacknowledged chunk is resent. Allows time for the peer to write it. */
    static final int CHUNK_TIMEOUT_ROUNDS = 8;

    private final GroupState state;
    private final HeartbeatRounds rounds;

    SnapshotSender(GroupState state, HeartbeatRounds rounds) {
        this.state = state;
        this.rounds = rounds;
    }

    void begin(PeerProgress peer, Effects out) {
        out.mark("peer-needs-snapshot");
        SnapshotTransfer transfer = peer.becomeSnapshot(state.nextSession());
        read(peer, transfer, out);
    }

    private void read(PeerProgress peer, SnapshotTransfer transfer, Effects out) {
        transfer.onReadStarted(rounds.latest());
        out.readSnapshot(new Effects.ReadSnapshot(
                peer.id, peer.session(), transfer.position(), state.settings.maxAppendBytes()));
    }

    void onSnapshotRead(PeerProgress peer, Input.SnapshotRead read, Effects out) {
        SnapshotTransfer transfer = peer.transfer();
        if (transfer == null || read.session() != peer.session() || !transfer.isReading()) {
            out.mark("outdated-snapshot-read-dropped");
            return;
        }
        SnapshotChunk chunk = read.chunk();
        if (chunk == null || chunk.metadata().id().index() < state.log.base().index()) {
            // The snapshot is unavailable or already older than the log start. Retry in a later round.
            out.mark(chunk == null ? "snapshot-deferred" : "snapshot-overtaken-by-log-start");
            transfer.onReadFailed();
            return;
        }
        check(transfer, chunk);
        transfer.onChunkRead(chunk);
        send(peer, transfer, chunk, out);
    }

    /** Verifies a chunk from storage before it is sent. */
    private void check(SnapshotTransfer transfer, SnapshotChunk chunk) {
        EntryId id = chunk.metadata().id();
        Check.that(
                id.index() <= state.commitIndex(),
                "snapshot index {} exceeds the commit index {}",
                id.index(),
                state.commitIndex());
        Check.that(
                state.log.matches(id.index(), id.term()),
                "snapshot at index {} has term {}, expected the log's term {}",
                id.index(),
                id.term(),
                state.log.termOrUnknown(id.index()));
        Check.that(
                chunk.position() == transfer.position(),
                "snapshot chunk has position {}, expected {}",
                chunk.position(),
                transfer.position());
        Check.that(
                transfer.snapshotIndex() == 0 || transfer.snapshotIndex() == id.index(),
                "chunk belongs to the snapshot at index {}, expected index {}",
                id.index(),
                transfer.snapshotIndex());
        Check.that(
                chunk.isLast() || chunk.bytes().length > 0,
                "the snapshot chunk at position {} is empty, but not the last",
                chunk.position());
    }

    private void send(PeerProgress peer, SnapshotTransfer transfer, SnapshotChunk chunk, Effects out) {
        transfer.onChunkSent(rounds.latest());
        out.send(peer.id, new RaftMessage.InstallSnapshot(state.term(), peer.session(), chunk));
    }

    void onProgress(PeerProgress peer, RaftMessage.SnapshotProgress progress, Effects out) {
        SnapshotTransfer transfer = peer.transfer();
        SnapshotChunk chunk = transfer == null ? null : transfer.chunk();
        if (transfer == null || chunk == null || progress.session() != peer.session()) {
            out.mark("stale-snapshot-progress-ignored");
            return;
        }
        if (progress.position() < chunk.position()) {
            out.mark("peer-lost-snapshot-progress");
            begin(peer, out);
        } else if (progress.position() == chunk.end() && !chunk.isLast()) {
            transfer.onChunkAcked(chunk);
            read(peer, transfer, out);
        }
        // Otherwise the chunk is still in flight, or it is the last one, which the peer acknowledges after resetting
        // its log.
    }

    /** Retries on a periodic heartbeat round, provided the peer has responded since the last attempt. */
    void onRoundStart(PeerProgress peer, SnapshotTransfer transfer, Effects out) {
        if (peer.matchIndex() >= state.log.base().index()) {
            // The peer does not need a snapshot after all.
            peer.becomeProbe(peer.matchIndex() + 1, state.nextSession());
            return;
        }
        if (peer.ackedRound() <= transfer.lastActivityRound() || transfer.isReading()) {
            return;
        }
        SnapshotChunk chunk = transfer.chunk();
        if (chunk == null || chunk.metadata().id().index() < state.log.base().index()) {
            begin(peer, out);
        } else if (rounds.latest() - transfer.lastActivityRound() > CHUNK_TIMEOUT_ROUNDS) {
            out.mark("snapshot-chunk-resent");
            send(peer, transfer, chunk, out);
        }
    }
}
