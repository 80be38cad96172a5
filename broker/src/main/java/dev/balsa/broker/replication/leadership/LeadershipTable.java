package dev.balsa.broker.replication.leadership;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Caches each Raft group's leader, as observed by local replicas or announced by peers. The highest term wins; since a
 * term has at most one leader, updates may be reordered or duplicated. Thread-safe.
 */
public final class LeadershipTable {
    private final int selfId;
    private final int maxGroups;
    private final Map<RaftGroupId, Leadership> byGroup = new ConcurrentHashMap<>();
    private final List<Consumer<RaftGroupId>> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicLong version = new AtomicLong();

    /** @param maxGroups announcements for further groups are rejected, so that a peer cannot exhaust memory */
    public LeadershipTable(int selfId, int maxGroups) {
        this.selfId = selfId;
        this.maxGroups = maxGroups;
    }

    /**
     * Records an observed term and leader.
     *
     * @param brokerId the leader of {@code term}, or {@link Leadership#UNKNOWN}
     * @return whether the table changed
     */
    public boolean observe(RaftGroupId group, int term, int brokerId) {
        return observe(group, term, brokerId, CampaignReason.UNKNOWN);
    }

    /** Also records why the leader campaigned, which only the leader itself observes. */
    public boolean observe(RaftGroupId group, int term, int brokerId, CampaignReason reason) {
        if (byGroup.size() >= maxGroups && !byGroup.containsKey(group)) {
            rejected.incrementAndGet();
            return false;
        }
        Leadership observed = new Leadership(term, brokerId, List.of(), reason);
        boolean[] changed = new boolean[1];
        byGroup.compute(group, (id, known) -> {
            changed[0] = isNewer(observed, known);
            if (known == null) {
                return observed;
            }
            if (known.brokerId() == selfId && known.term() == term && !observed.isKnown() && !known.hasEnded()) {
                changed[0] = true;
                return new Leadership(term, selfId, known.outOfSync(), known.reason(), /* hasEnded= */ true);
            }
            // An election brings no replica back in sync.
            return changed[0] ? new Leadership(term, brokerId, known.outOfSync(), reason) : known;
        });
        if (changed[0]) {
            version.incrementAndGet();
            listeners.forEach(listener -> listener.accept(group));
        }
        return changed[0];
    }

    /** Records a leader's announcement, unless a later term is known. Those of one term must arrive in order. */
    public void announce(RaftGroupId group, Leadership announcement) {
        observe(group, announcement.term(), announcement.brokerId(), announcement.reason());
        Leadership known = byGroup.get(group);
        if (known != null
                && known.term() == announcement.term()
                && known.brokerId() == announcement.brokerId()
                && !known.hasEnded()
                && !known.equals(announcement)
                && byGroup.replace(group, known, announcement)) {
            version.addAndGet(announcement.hasEnded() ? 1 : 0);
            listeners.forEach(listener -> listener.accept(group));
        }
    }

    /** Returns the group's last known leadership, or null. */
    public @Nullable Leadership leadership(RaftGroupId group) {
        return byGroup.get(group);
    }

    /** A number that grows after every change of a term or leader. */
    public long version() {
        return version.get();
    }

    /** Removes deleted groups. A late announcement can add one again. */
    public void removeIf(Predicate<RaftGroupId> isDeleted) {
        byGroup.keySet().removeIf(isDeleted);
    }

    /** Groups whose last known leader is this broker, with their terms. */
    public SortedMap<RaftGroupId, Integer> ownLeaderships() {
        SortedMap<RaftGroupId, Integer> own = new TreeMap<>();
        byGroup.forEach((group, leadership) -> {
            if (leadership.brokerId() == selfId) {
                own.put(group, leadership.term());
            }
        });
        return own;
    }

    /**
     * Adds a listener that runs on the updating thread after each change and must not block. Notifications may be
     * reordered, so it should read the current value from the table.
     */
    public void addListener(Consumer<RaftGroupId> listener) {
        listeners.add(listener);
    }

    /** Returns the number of announcements rejected because the table was full. */
    public long rejectedAnnouncements() {
        return rejected.get();
    }

    private static boolean isNewer(Leadership observed, @Nullable Leadership known) {
        if (known == null || observed.term() != known.term()) {
            return known == null || observed.term() > known.term();
        }
        return !known.isKnown() && observed.isKnown();
    }
}
