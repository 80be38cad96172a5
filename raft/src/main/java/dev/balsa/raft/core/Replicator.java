package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.LogView;
import dev.balsa.raft.message.RaftMessage.AppendEntries;
import dev.balsa.raft.message.RaftMessage.AppendRejected;
import dev.balsa.raft.message.RaftMessage.SnapshotProgress;
import java.util.List;

/**
 * Leader side of log replication; drives each {@link PeerProgress}. A rejection, send failure or lost connection
 * returns the peer to PROBE under a new replication session and clears its in-flight window. Responses from older
 * sessions can only advance the match index, which is valid for the whole term.
 */
final class Replicator {
    private final GroupState state;
    private final HeartbeatRounds rounds;
    private final SnapshotSender snapshots;

    Replicator(GroupState state, HeartbeatRounds rounds) {
        this.state = state;
        this.rounds = rounds;
        this.snapshots = new SnapshotSender(state, rounds);
    }

    /** Detects and resends lost messages on each periodic heartbeat round. */
    void onRoundStart(PeerProgress peer, Effects out) {
        boolean shouldCheck = peer.onRoundStart();
        SnapshotTransfer transfer = peer.transfer();
        if (transfer != null) {
            snapshots.onRoundStart(peer, transfer, out);
        } else if (shouldCheck && !needsSnapshot(peer)) {
            checkForGap(peer, out);
        }
        replicate(peer, out);
    }

    /** Whether the peer's next entry has been deleted from this log. */
    private boolean needsSnapshot(PeerProgress peer) {
        return peer.nextIndex() <= state.log.base().index();
    }

    /** Sends the peer's missing entries, as far as its in-flight window allows. */
    void replicate(PeerProgress peer, Effects out) {
        if (peer.state() == PeerProgress.State.SNAPSHOT) {
            return;
        }
        if (peer.state() == PeerProgress.State.PROBE) {
            if (!peer.isProbeInFlight()) {
                probe(peer, true, out);
            }
            return;
        }
        LogView log = state.log;
        if (needsSnapshot(peer)) {
            snapshots.begin(peer, out);
            return;
        }
        if (awaitsRepair(peer.nextIndex() - 1, out)) {
            return;
        }
        while (peer.nextIndex() <= log.lastIndex() && peer.window.hasCapacity(state.settings.maxInFlightBytes())) {
            if (peer.nextIndex() < log.firstIndexInMemory()) {
                read(peer, out);
                return;
            }
            List<Entry> entries = DiskAdmission.nextFor(peer, state, out);
            if (entries.isEmpty()) {
                return;
            }
            sendEntries(peer, entries, out);
        }
    }

    /**
     * Handles the disk state in a heartbeat response. A peer without disk capacity drops data entries, so they are
     * resent only once it reports capacity again.
     */
    void onDiskState(PeerProgress peer, DiskState disk, Effects out) {
        boolean hasChanged = disk.acceptsData() != peer.disk().acceptsData()
                || disk.hasProgressReserve() != peer.disk().hasProgressReserve();
        peer.setDisk(disk);
        if (hasChanged && peer.state() != PeerProgress.State.SNAPSHOT) {
            out.mark(disk.acceptsData() ? "peer-accepts-data" : "peer-rejects-data");
            peer.becomeProbe(peer.resumeIndex(), state.nextSession());
            probe(peer, false, out);
        }
    }

    /** Treats in-flight requests as lost and pauses replication until the peer responds to a heartbeat. */
    void onPeerUnreachable(PeerProgress peer, Effects out) {
        if (peer.state() == PeerProgress.State.SNAPSHOT) {
            // The snapshot transfer resends lost chunks itself, and the peer detects duplicates.
            return;
        }
        out.mark("window-released-unreachable");
        peer.becomeProbe(peer.resumeIndex(), state.nextSession());
        peer.pauseProbing(rounds.latest());
    }

    /**
     * Probes a peer that lost its match index in a restart. It cannot advance its commit index until the match is
     * restored.
     */
    void onMatchLost(PeerProgress peer, Effects out) {
        out.mark("peer-lost-match");
        peer.becomeProbe(peer.resumeIndex(), state.nextSession());
        probe(peer, false, out);
    }

    /**
     * Repeats a probe without entries, to avoid resending them to a peer that is merely slow to write. It keeps the
     * replication session: heartbeats overtake a probe on a busy link, so every response would otherwise be stale.
     */
    void repeatProbe(PeerProgress peer, Effects out) {
        out.mark("probe-repeated");
        peer.becomeProbe(peer.nextIndex(), peer.session());
        probe(peer, false, out);
    }

    /**
     * Sends an empty AppendEntries request after a round without progress, since no later request would reveal that the
     * last one was lost. The peer responds immediately, even while its write is in flight.
     */
    private void checkForGap(PeerProgress peer, Effects out) {
        out.mark("gap-check-sent");
        long prevIndex = peer.nextIndex() - 1;
        if (!awaitsRepair(prevIndex, out)) {
            out.send(peer.id, appendRequest(peer, prevIndex, List.of()));
        }
    }

    /**
     * Sends the commit index to a peer with readers, in an empty request that it cannot reject. Other peers learn of
     * it with the next entry, ping or heartbeat.
     */
    void sendCommit(PeerProgress peer, Effects out) {
        if (peer.awaitsCommit(state.commitIndex())
                && peer.matchIndex() >= state.log.base().index()
                && !awaitsRepair(peer.matchIndex(), out)) {
            out.send(peer.id, appendRequest(peer, peer.matchIndex(), List.of()));
        }
    }

    void onAppendRejected(PeerProgress peer, AppendRejected rejection, Effects out) {
        if (rejection.session() != peer.session()) {
            out.mark("stale-rejection-ignored");
            return;
        }
        long prevIndex = rejection.rejectedPrevIndex();
        boolean isAcknowledged = prevIndex <= peer.matchIndex();
        if (isAcknowledged && peer.hasPipelinedAppends()) {
            // Reordering: the missing entries arrived late and were acknowledged before this rejection came. The
            // rejected entries must still be resent.
            out.mark("rejection-reordered");
            peer.becomeProbe(peer.resumeIndex(), state.nextSession());
            probe(peer, true, out);
            return;
        }
        if (isAcknowledged || prevIndex >= peer.nextIndex() || peer.state() == PeerProgress.State.SNAPSHOT) {
            // The peer rejects an index that it acknowledged or was never sent. Ignore it, so that any probe is retried
            // at the heartbeat rate rather than in a tight loop.
            out.mark("contradictory-rejection-dropped");
            return;
        }
        if (prevIndex < state.log.base().index()) {
            snapshots.begin(peer, out);
            return;
        }
        long hint = nextProbeIndex(rejection);
        peer.becomeProbe(Math.clamp(hint, 1, prevIndex), state.nextSession());
        probe(peer, true, out);
    }

    /** Backtracks by a whole term per rejection (Raft paper, section 5.3). */
    private long nextProbeIndex(AppendRejected rejection) {
        LogView log = state.log;
        long prevIndex = rejection.rejectedPrevIndex();
        int conflictTerm = rejection.conflictTerm();
        if (conflictTerm > 0 && log.isTermKnown(prevIndex) && conflictTerm < log.termAt(prevIndex)) {
            long lastOfTerm = log.lastIndexOfTerm(conflictTerm);
            if (lastOfTerm >= 0) {
                return lastOfTerm + 1;
            }
        }
        return rejection.conflictIndex();
    }

    /** Sends entries that were read from storage for a lagging peer. */
    void onEntriesRead(PeerProgress peer, Input.EntriesRead read, Effects out) {
        peer.onReadCompleted();
        List<Entry> entries = read.entries();
        if (entries.isEmpty()) {
            out.mark("read-deferred");
            peer.deferRead();
            return;
        }
        boolean isCurrent = read.session() == peer.session()
                && peer.state() == PeerProgress.State.REPLICATE
                && !needsSnapshot(peer)
                && read.fromIndex() == peer.nextIndex()
                && peer.disk().acceptsData();
        if (isCurrent) {
            checkRead(read.fromIndex(), entries);
            sendEntries(peer, entries, out);
        } else {
            out.mark("outdated-read-dropped");
        }
        replicate(peer, out);
    }

    void onSnapshotRead(PeerProgress peer, Input.SnapshotRead read, Effects out) {
        snapshots.onSnapshotRead(peer, read, out);
    }

    void onSnapshotProgress(PeerProgress peer, SnapshotProgress progress, Effects out) {
        snapshots.onProgress(peer, progress, out);
    }

    /** Verifies entries from storage before they are replicated. */
    private void checkRead(long fromIndex, List<Entry> entries) {
        long index = fromIndex;
        for (Entry entry : entries) {
            Check.that(
                    entry.index() == index,
                    "entry read from storage has an unexpected index: found {}, expected {}",
                    entry.index(),
                    index);
            Check.that(
                    state.log.matches(index, entry.term()),
                    "entry read from storage has an unexpected term at index {}: found term {}, expected term {}",
                    index,
                    entry.term(),
                    state.log.termOrUnknown(index));
            index++;
        }
    }

    private void probe(PeerProgress peer, boolean withEntries, Effects out) {
        LogView log = state.log;
        if (needsSnapshot(peer)) {
            snapshots.begin(peer, out);
            return;
        }
        peer.pauseProbing(rounds.latest());
        long prevIndex = peer.nextIndex() - 1;
        if (awaitsRepair(prevIndex, out)) {
            return;
        }
        List<Entry> entries = List.of();
        if (withEntries && prevIndex < log.lastIndex() && peer.nextIndex() >= log.firstIndexInMemory()) {
            entries = DiskAdmission.nextFor(peer, state, out);
        }
        out.send(peer.id, appendRequest(peer, prevIndex, entries));
        trackInFlight(peer, entries);
    }

    /** Whether no request can follow this entry, because its term is unknown. Each heartbeat round tries again. */
    private boolean awaitsRepair(long prevIndex, Effects out) {
        boolean isUnknown = !state.log.isTermKnown(prevIndex);
        if (isUnknown) {
            out.mark("append-withheld-by-unknown-term");
        }
        return isUnknown;
    }

    private void sendEntries(PeerProgress peer, List<Entry> entries, Effects out) {
        out.send(peer.id, appendRequest(peer, peer.nextIndex() - 1, entries));
        trackInFlight(peer, entries);
    }

    private AppendEntries appendRequest(PeerProgress peer, long prevIndex, List<Entry> entries) {
        peer.onCommitSent(Math.min(state.commitIndex(), prevIndex + entries.size()));
        return new AppendEntries(
                state.term(), peer.session(), prevIndex, state.log.termAt(prevIndex), state.commitIndex(), entries);
    }

    private static void trackInFlight(PeerProgress peer, List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += entries.get(i).sizeBytes();
        }
        peer.onEntriesSent(entries.getLast().index(), (int) Math.min(bytes, Integer.MAX_VALUE));
    }

    private void read(PeerProgress peer, Effects out) {
        if (peer.mayRead() && peer.disk().acceptsData()) {
            peer.onReadStarted();
            out.read(new Effects.Read(peer.id, peer.session(), peer.nextIndex(), state.settings.maxAppendBytes()));
        }
    }
}
