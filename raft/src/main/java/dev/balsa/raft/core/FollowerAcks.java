package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;

/**
 * Tracks the log prefix that a follower shares with the current leader, and how much of it has been acknowledged.
 *
 * <p>Entries are acknowledged only once durable, with one response for all that became durable together. The term must
 * be durable too: if a crash lost it, an older leader could make this replica truncate acknowledged entries.
 */
final class FollowerAcks {
    private long matchedIndex;
    private long session;
    private long acknowledgedIndex;
    private boolean responsePending;

    /** Called on a term change: the match with the new leader is unknown. */
    void reset() {
        matchedIndex = 0;
        session = 0;
        acknowledgedIndex = 0;
        responsePending = false;
    }

    /** The highest index known to match the leader's log. Limits the follower's commit index. */
    long matchedIndex() {
        return matchedIndex;
    }

    /** Records that an AppendEntries request matched up to and including {@code index}. */
    void onMatched(long index, long appendSession) {
        matchedIndex = Math.max(matchedIndex, index);
        session = Math.max(session, appendSession);
    }

    void checkTruncation(long index) {
        Check.that(
                index > matchedIndex,
                "cannot truncate from index {}: the entries up to {} match the current leader's log",
                index,
                matchedIndex);
    }

    /** The highest index that may be acknowledged now. */
    long durableMatchIndex(GroupState state) {
        return state.isHardStateDurable() ? Math.min(matchedIndex, state.durability.durableIndex()) : 0;
    }

    /**
     * Responds as soon as the term is durable, even without progress: the leader is waiting to learn that the logs
     * match.
     */
    void respond(GroupState state, ReplicaId leader, Effects out) {
        responsePending = true;
        flush(state, leader, out);
    }

    /** Sends an acknowledgement if one is pending or more entries have become durable. */
    void flush(GroupState state, ReplicaId leader, Effects out) {
        if (!state.isHardStateDurable()) {
            return;
        }
        long durableMatch = durableMatchIndex(state);
        if (responsePending || durableMatch > acknowledgedIndex) {
            responsePending = false;
            acknowledgedIndex = Math.max(acknowledgedIndex, durableMatch);
            out.send(leader, new RaftMessage.AppendAccepted(state.term(), session, durableMatch, state.hasReaders()));
        }
    }
}
