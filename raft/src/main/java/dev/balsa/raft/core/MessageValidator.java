package dev.balsa.raft.core;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * Detects messages that no correct replica can send. They are dropped on receipt, so the rest of the core can assume
 * well-formed input.
 */
final class MessageValidator {
    private MessageValidator() {}

    static boolean isWellFormed(RaftMessage message) {
        // Term 0 is valid in requests from a new replica and in the responses to them.
        return switch (message) {
            case RaftMessage.PreVoteRequest m ->
                m.term() >= 0
                        && m.term() < Integer.MAX_VALUE
                        && m.proposedTerm() == m.term() + 1
                        && isValidPosition(m.lastIndex(), m.lastTerm(), m.term());
            case RaftMessage.PreVoteResponse m -> m.term() >= 0 && m.proposedTerm() >= 1;
            case RaftMessage.RequestVote m ->
                m.term() >= 1 && isValidPosition(m.lastIndex(), m.lastTerm(), m.term() - 1);
            case RaftMessage.VoteResponse m -> m.term() >= 1;
            case RaftMessage.AppendEntries m -> isValidAppend(m);
            case RaftMessage.AppendAccepted m -> m.term() >= 1 && m.durableIndex() >= 0;
            case RaftMessage.AppendRejected m ->
                m.term() >= 1
                        && m.rejectedPrevIndex() >= 0
                        && m.conflictTerm() >= 0
                        && m.conflictIndex() >= 0
                        && m.lastIndex() >= 0;
            case RaftMessage.Heartbeat m -> m.term() >= 1 && m.round() >= 1 && m.commitIndex() >= 0;
            case RaftMessage.HeartbeatResponse m -> m.term() >= 1 && m.round() >= 1 && m.durableIndex() >= 0;
            case RaftMessage.InstallSnapshot m -> m.term() >= 1 && isValidChunk(m.chunk(), m.term());
            case RaftMessage.SnapshotProgress m -> m.term() >= 1 && m.position() >= 0;
            case RaftMessage.LeaderHint m -> m.term() >= 1;
            case RaftMessage.TimeoutNow m -> m.term() >= 1;
            case RaftMessage.JoinSession m -> isWellFormed(m.heartbeat());
            case RaftMessage.JoinSessionResponse m -> isWellFormed(m.response()) && m.session() != 0;
            case RaftMessage.Wake m -> m.term() >= 1;
            // These are for the host, not for a group.
            case RaftMessage.Ping _, RaftMessage.Pong _, RaftMessage.WakeAck _ -> false;
            case RaftMessage.ObserverHello m -> m.term() >= 0 && isValidPosition(m.lastIndex(), m.lastTerm(), m.term());
        };
    }

    /** An entry's term cannot exceed its replica's term, and only index 0 has term 0. */
    private static boolean isValidPosition(long index, int term, int maxTerm) {
        return index >= 0 && term >= 0 && term <= maxTerm && (index == 0) == (term == 0);
    }

    private static boolean isValidChunk(SnapshotChunk chunk, int term) {
        EntryId id = chunk.metadata().id();
        return id.index() >= 1
                && isValidPosition(id.index(), id.term(), term)
                // A replica that joined later does not know the initial configuration, which has index 0.
                && (chunk.metadata().configurationIndex() == 0
                        || !chunk.metadata().configuration().voters().isEmpty())
                && chunk.end() >= chunk.position()
                && (chunk.isLast() || chunk.bytes().length > 0);
    }

    private static boolean isValidAppend(RaftMessage.AppendEntries append) {
        if (append.term() < 1
                || append.commitIndex() < 0
                || !isValidPosition(append.prevIndex(), append.prevTerm(), append.term())) {
            return false;
        }
        List<Entry> entries = append.entries();
        long index = append.prevIndex();
        int term = append.prevTerm();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            index++;
            if (index < 1 || entry.index() != index || entry.term() < Math.max(term, 1)) {
                return false;
            }
            term = entry.term();
        }
        return term <= append.term();
    }
}
