package dev.balsa.broker.replication.leadership;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Predicate;

/**
 * Remembers the latest elections that a {@link LeadershipTable} has learned of. The first known leader of a group
 * counts only if the group is new, since it may have been elected long before this broker started. Thread-safe.
 */
public final class ElectionHistory {
    /**
     * @param atMs in epoch milliseconds
     * @param previousLeaderId {@link Leadership#UNKNOWN} for a new group
     */
    public record Change(
            long atMs, RaftGroupId group, int term, int previousLeaderId, int leaderId, CampaignReason reason) {
        Change withReason(CampaignReason announced) {
            return new Change(atMs, group, term, previousLeaderId, leaderId, announced);
        }
    }

    /**
     * @param sinceMs when the history began, or the time of the last change that it discarded
     * @param changes oldest first
     */
    public record Snapshot(long sinceMs, List<Change> changes) {}

    private record Key(RaftGroupId group, int term) {}

    private final LeadershipTable table;
    private final InstantSource wallClock;
    private final int maxChanges;
    private final Map<RaftGroupId, Leadership> lastLeaders = new HashMap<>();
    private final SequencedMap<Key, Change> changes = new LinkedHashMap<>();
    private long sinceMs;
    private long count;
    private long firstNewGroup = Long.MAX_VALUE;

    /** The caller registers {@link #onChange} as a listener of the table. */
    public ElectionHistory(LeadershipTable table, InstantSource wallClock, int maxChanges) {
        this.table = table;
        this.wallClock = wallClock;
        this.maxChanges = maxChanges;
        sinceMs = wallClock.millis();
    }

    /** Declares that the groups with this id or a higher one are created while this broker runs. */
    public synchronized void expectNewGroupsFrom(long groupId) {
        firstNewGroup = Math.min(firstNewGroup, groupId);
    }

    public synchronized void onChange(RaftGroupId group) {
        Leadership current = table.leadership(group);
        if (current == null || !current.isKnown()) {
            return;
        }
        Leadership previous = lastLeaders.put(group, current);
        Key key = new Key(group, current.term());
        if (previous == null ? group.value() >= firstNewGroup : previous.term() < current.term()) {
            int previousId = previous == null ? Leadership.UNKNOWN : previous.brokerId();
            changes.put(
                    key,
                    new Change(
                            wallClock.millis(),
                            group,
                            current.term(),
                            previousId,
                            current.brokerId(),
                            current.reason()));
            count++;
            if (changes.size() > maxChanges) {
                sinceMs = changes.pollFirstEntry().getValue().atMs();
            }
        } else {
            // A follower can see its new leader before the announcement that carries the reason.
            changes.computeIfPresent(key, (_, change) -> change.withReason(current.reason()));
        }
    }

    /** Forgets the leaders of deleted groups. */
    public synchronized void removeIf(Predicate<RaftGroupId> isDeleted) {
        lastLeaders.keySet().removeIf(isDeleted);
    }

    /** The changes so far, including discarded ones. */
    synchronized long count() {
        return count;
    }

    /** Returns the retained changes between two values of {@link #count}, oldest first. */
    synchronized List<Change> between(long fromCount, long toCount) {
        return changes.sequencedValues().reversed().stream()
                .skip(count - toCount)
                .limit(toCount - fromCount)
                .toList()
                .reversed();
    }

    public synchronized Snapshot snapshot() {
        return new Snapshot(sinceMs, List.copyOf(changes.values()));
    }
}
