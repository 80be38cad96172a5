package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.LogView;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.message.RaftMessage.InstallSnapshot;
import dev.balsa.raft.message.RaftMessage.SnapshotProgress;

/** Follower side of InstallSnapshot (Raft paper, section 7). Tolerates delayed, duplicated and reordered requests. */
final class InstallSnapshotHandler {
    private InstallSnapshotHandler() {}

    static void handle(GroupState state, ReplicaId leader, InstallSnapshot request, Effects out) {
        SnapshotChunk chunk = request.chunk();
        SnapshotMetadata snapshot = chunk.metadata();
        // 1. Keep the log if it contains the snapshot's last entry: later entries may have been acknowledged
        // (camunda#6092).
        if (logContains(state, snapshot.id())) {
            out.mark("snapshot-keeps-log");
            state.receiver.reset();
            state.acks.onMatched(snapshot.id().index(), request.session());
            state.advanceCommit(snapshot.id().index(), out);
            state.acks.respond(state, leader, out);
            return;
        }
        // 2. Accept chunks in order. Otherwise report the current position, so that the leader resumes or starts over.
        SnapshotReceiver receiver = state.receiver;
        if (!receiver.isReceiving(request.session(), snapshot)) {
            if (chunk.position() > 0) {
                out.mark("snapshot-progress-lost");
                out.send(leader, new SnapshotProgress(state.term(), request.session(), 0));
                return;
            }
            receiver.begin(request.session(), snapshot);
        }
        if (receiver.isStaging()) {
            out.mark("snapshot-chunk-while-staging");
        } else if (chunk.position() != receiver.position()) {
            out.mark("snapshot-chunk-duplicate");
            out.send(leader, new SnapshotProgress(state.term(), request.session(), receiver.position()));
        } else {
            out.stage(receiver.stage(chunk));
        }
    }

    static void onStaged(GroupState state, Input.SnapshotStaged staged, Effects out) {
        SnapshotReceiver receiver = state.receiver;
        ReplicaId leader = state.leader();
        if (leader == null) {
            // No leader to respond to. It starts over when its next chunk is rejected.
            receiver.reset();
            return;
        }
        if (!receiver.onStaged(staged)) {
            out.mark("outdated-staging-ignored");
            return;
        }
        SnapshotMetadata snapshot = receiver.completedSnapshot();
        if (snapshot == null) {
            out.send(leader, new SnapshotProgress(state.term(), receiver.session(), receiver.position()));
            return;
        }
        // 3. The log may have reached the snapshot index during the transfer.
        if (logContains(state, snapshot.id())) {
            out.mark("snapshot-overtaken-by-appends");
            state.advanceCommit(snapshot.id().index(), out);
            state.acks.onMatched(snapshot.id().index(), receiver.session());
        } else {
            out.mark("snapshot-installed");
            state.installSnapshot(withKnownConfiguration(snapshot, state.log.snapshot()), receiver.session(), out);
        }
        receiver.reset();
        state.acks.respond(state, leader, out);
    }

    /** A leader that joined later does not know the initial configuration. An initial member keeps its own copy. */
    private static SnapshotMetadata withKnownConfiguration(SnapshotMetadata snapshot, SnapshotMetadata own) {
        return snapshot.configuration().voters().isEmpty() && own.configurationIndex() == 0
                ? new SnapshotMetadata(snapshot.id(), 0, own.configuration(), snapshot.context())
                : snapshot;
    }

    private static boolean logContains(GroupState state, EntryId id) {
        LogView log = state.log;
        // Terms never decrease along a log, so that of an earlier or later entry can contradict a committed one too.
        if (id.index() < log.base().index()) {
            if (id.term() > log.base().term()) {
                throw conflict(id, log.base().index(), log.base().term());
            }
            return true;
        }
        boolean isSame = id.index() <= log.lastIndex() && log.matches(id.index(), id.term());
        long comparedIndex = Math.min(id.index(), state.commitIndex());
        if (!isSame && (comparedIndex == id.index() || id.term() < log.termOrUnknown(comparedIndex))) {
            throw conflict(id, comparedIndex, log.termOrUnknown(comparedIndex));
        }
        return isSame;
    }

    private static InvariantViolation conflict(EntryId snapshot, long committedIndex, int committedTerm) {
        return Check.divergence(
                "the leader's snapshot at index {} has term {}, but the committed entry {} has term {}",
                snapshot.index(),
                snapshot.term(),
                committedIndex,
                committedTerm);
    }
}
