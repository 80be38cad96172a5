package dev.balsa.broker.replication.leadership;

import dev.balsa.raft.RaftGroupId;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Remembers the latest elections that a {@link LeadershipTable} has learned of. The first known leader of a group does
 * not count, since it may have been elected long before this broker started. Thread-safe.
 */
public final class ElectionHistory {
    /** @param atMs in epoch milliseconds */
    public record Change(long atMs, RaftGroupId group, int term, int previousLeaderId, int leaderId) {}

    /**
     * @param sinceMs when the history began, or the time of the last change that it discarded
     * @param changes oldest first
     */
    public record Snapshot(long sinceMs, List<Change> changes) {}

    private final LeadershipTable table;
    private final InstantSource wallClock;
    private final int maxChanges;
    private final Map<RaftGroupId, Leadership> lastLeaders = new HashMap<>();
    private final Deque<Change> changes = new ArrayDeque<>();
    private long sinceMs;

    /** The caller registers {@link #onChange} as a listener of the table. */
    public ElectionHistory(LeadershipTable table, InstantSource wallClock, int maxChanges) {
        this.table = table;
        this.wallClock = wallClock;
        this.maxChanges = maxChanges;
        sinceMs = wallClock.millis();
    }

    public synchronized void onChange(RaftGroupId group) {
        Leadership current = table.leadership(group);
        if (current == null || !current.isKnown()) {
            return;
        }
        Leadership previous = lastLeaders.put(group, current);
        if (previous != null && previous.term() < current.term()) {
            changes.add(new Change(wallClock.millis(), group, current.term(), previous.brokerId(), current.brokerId()));
            if (changes.size() > maxChanges) {
                sinceMs = changes.remove().atMs();
            }
        }
    }

    /** Forgets the leaders of deleted groups. */
    public synchronized void removeIf(Predicate<RaftGroupId> isDeleted) {
        lastLeaders.keySet().removeIf(isDeleted);
    }

    public synchronized Snapshot snapshot() {
        return new Snapshot(sinceMs, List.copyOf(changes));
    }
}
