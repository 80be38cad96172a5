package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Routes a group's writes. Entries that are committed when they arrive may be {@linkplain LogWriter#tryCopy copied} to
 * the segments, and everything else goes to the journal. Unfinished copies are repeated in the journal ahead of such a
 * write, so that writes stay in order and a vote never waits for background work.
 */
final class CatchUpWrites {
    private final HostedGroup group;
    private final GroupLoop loop;
    private final ArrayDeque<Persist> copies = new ArrayDeque<>(0);
    private final LagTrend trend = new LagTrend();

    /** Only estimates the lag, so it may come from a deposed leader. */
    private long leaderCommitIndex;

    /** The largest lag since the last journal write, so that a catch-up stays outside the journal until it ends. */
    private long lagBytes;

    CatchUpWrites(HostedGroup group, GroupLoop loop) {
        this.group = group;
        this.loop = loop;
    }

    void onLeaderCommit(long index) {
        leaderCommitIndex = index;
    }

    void submit(Persist write) {
        if (onlyAppendsCommitted(write, group.commitIndex()) && group.isRunning() && tryCopy(write.entries())) {
            copies.add(write);
        } else {
            trend.reset();
            lagBytes = 0;
            moveToJournal();
            loop.write(group, write);
        }
    }

    private static boolean onlyAppendsCommitted(Persist write, long commitIndex) {
        return !write.entries().isEmpty()
                && write.entries().getLast().index() <= commitIndex
                && write.snapshot() == null
                && write.truncateFrom() == 0
                && write.hardState() == null
                && write.sendAfterPersist().isEmpty();
    }

    private boolean tryCopy(List<Entry> entries) {
        long bytes = entries.stream().mapToLong(Entry::sizeBytes).sum();
        long missing = Math.clamp(leaderCommitIndex - entries.getLast().index(), 0, Integer.MAX_VALUE);
        boolean mayYield = trend.isShrinking(missing) && group.isMoveTarget(group.self());
        trend.onStep(missing);
        // Assumes that the missing entries have the average size of these.
        lagBytes = Math.max(lagBytes, bytes + bytes / entries.size() * missing);
        return loop.tryCopy(group, entries, lagBytes, mayYield);
    }

    void onCopied(long index) {
        while (!copies.isEmpty() && copies.getFirst().entries().getLast().index() <= index) {
            group.step(new Input.Persisted(copies.removeFirst().seq()));
        }
    }

    /** Cancels the unfinished copies by writing their entries to the journal. */
    void moveToJournal() {
        while (!copies.isEmpty()) {
            loop.write(group, copies.removeFirst());
        }
    }
}
