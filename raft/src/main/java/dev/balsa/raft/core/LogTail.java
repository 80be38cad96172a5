package dev.balsa.raft.core;

import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.LogView;
import java.util.ArrayList;
import java.util.List;

/**
 * The shape of a replica's log from its commit index to its end.
 *
 * @param termEnds the last entry of each term in that range, in ascending order; never empty
 */
public record LogTail(long commitIndex, List<EntryId> termEnds) {
    public LogTail {
        termEnds = List.copyOf(termEnds);
    }

    static LogTail of(LogView log, long commitIndex) {
        List<EntryId> ends = new ArrayList<>();
        for (long index = commitIndex; index <= log.lastIndex(); index++) {
            if (index == log.lastIndex() || log.termAt(index) != log.termAt(index + 1)) {
                ends.add(new EntryId(index, log.termAt(index)));
            }
        }
        return new LogTail(commitIndex, ends);
    }

    public EntryId last() {
        return termEnds.getLast();
    }

    /** Returns whether this log holds every entry that the other replica knows to be committed. */
    public boolean holdsCommitted(LogTail other) {
        if (other.commitIndex <= commitIndex) {
            return true;
        }
        for (EntryId end : termEnds) {
            if (end.index() >= other.commitIndex) {
                return end.term() == other.termEnds.getFirst().term();
            }
        }
        return false;
    }
}
