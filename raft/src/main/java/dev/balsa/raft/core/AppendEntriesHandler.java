package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.LogView;
import dev.balsa.raft.message.RaftMessage.AppendEntries;
import dev.balsa.raft.message.RaftMessage.AppendRejected;
import java.util.List;

/**
 * Follower side of AppendEntries (Raft paper, figure 2). Tolerates delayed, duplicated and reordered requests. Step 1,
 * the term check, is done by {@link RaftCore}.
 */
final class AppendEntriesHandler {
    private AppendEntriesHandler() {}

    static void handle(GroupState state, ReplicaId leader, AppendEntries request, Effects out) {
        LogView log = state.log;
        List<Entry> entries = request.entries();
        int position;

        // 2. Consistency check: the previous entry must match. Entries before the log start are committed, and match
        // unless their terms rule that out.
        if (request.prevIndex() < log.base().index()) {
            position = entriesBeforeLog(log, request);
        } else if (request.prevIndex() > log.lastIndex() || !log.matches(request.prevIndex(), request.prevTerm())) {
            reject(state, leader, request, out);
            return;
        } else {
            position = 0;
        }

        // 3. Skip entries already in the log. Truncate only on a conflict, so that a delayed request cannot remove
        // newer entries.
        while (position < entries.size() && contains(log, entries.get(position))) {
            position++;
        }

        // Treat entries that the disk cannot accept as not sent. Any prefix of a request is a valid request.
        entries = DiskAdmission.admitted(state.disk(), entries, position, out);

        boolean hasNewEntries = position < entries.size();
        if (hasNewEntries) {
            // 4. Truncate on a conflict. One at or below the commit index indicates corruption and halts the replica.
            long firstNewIndex = entries.get(position).index();
            if (firstNewIndex <= log.lastIndex()) {
                out.mark("conflict-truncated");
                state.truncateFrom(firstNewIndex, out);
            }
            // 5. Append. The log checks that indexes are contiguous and terms do not decrease.
            for (; position < entries.size(); position++) {
                state.append(entries.get(position), out);
            }
        }

        // 6. Commit only up to the index this request matched: later entries may come from an older leader.
        long matchedIndex = request.prevIndex() + entries.size();
        state.acks.onMatched(matchedIndex, request.session());
        state.advanceCommit(Math.min(request.commitIndex(), matchedIndex), out);

        // 7. New entries are acknowledged once durable. Without any, confirm the match now.
        if (!hasNewEntries) {
            state.acks.respond(state, leader, out);
        }
    }

    private static int entriesBeforeLog(LogView log, AppendEntries request) {
        long covered = log.base().index() - request.prevIndex();
        List<Entry> entries = request.entries();
        if (covered > entries.size()) {
            // Terms never decrease along a log, so the base can contradict an earlier entry.
            int lastTerm =
                    entries.isEmpty() ? request.prevTerm() : entries.getLast().term();
            if (lastTerm > log.base().term()) {
                throw Check.divergence(
                        "the leader's entry {} has term {}, but the committed entry {} has term {}",
                        request.prevIndex() + entries.size(),
                        lastTerm,
                        log.base().index(),
                        log.base().term());
            }
            return entries.size();
        }
        Entry atBase = entries.get((int) covered - 1);
        if (atBase.term() != log.base().term()) {
            throw conflict(atBase.index(), atBase.term(), log.base().term());
        }
        return (int) covered;
    }

    private static InvariantViolation conflict(long index, int leaderTerm, int committedTerm) {
        return Check.divergence(
                "the leader's entry {} has term {}, expected the committed term {}", index, leaderTerm, committedTerm);
    }

    private static boolean contains(LogView log, Entry entry) {
        return entry.index() <= log.lastIndex() && log.matches(entry.index(), entry.term());
    }

    private static void reject(GroupState state, ReplicaId leader, AppendEntries request, Effects out) {
        LogView log = state.log;
        int conflictTerm = 0;
        long conflictIndex = log.lastIndex() + 1;
        if (request.prevIndex() <= log.lastIndex()) {
            conflictTerm = log.termAt(request.prevIndex());
            if (request.prevIndex() <= state.commitIndex()) {
                // After a rejection, the leader might replace this log by a snapshot, which compares no entries.
                throw conflict(request.prevIndex(), request.prevTerm(), conflictTerm);
            }
            conflictIndex = log.firstIndexOfTermAt(request.prevIndex());
        }
        out.mark("append-rejected");
        out.send(
                leader,
                new AppendRejected(
                        state.term(),
                        request.session(),
                        request.prevIndex(),
                        conflictTerm,
                        conflictIndex,
                        log.lastIndex()));
    }
}
