package dev.balsa.broker.coordinator.group.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A group member and its partitions. Invariant: each partition is assigned to or being revoked from at most one member,
 * and assigned to or awaited by at most one. Only the members of a share group have partitions in common.
 *
 * @param replacedIds fenced ids of its static predecessors, newest first, at most {@link #MAX_REPLACED}
 * @param joinEpoch the group epoch when it joined; requests with a lower epoch predate that join
 * @param epoch the group epoch when {@code assigned} last changed; sent in every response
 * @param away whether this static member has left temporarily
 * @param assigned partitions it may consume, with their assignment epochs
 * @param revoking partitions it must release, for which it may still commit
 * @param awaited partitions it receives once their owners release them
 * @param released partitions released in the current epoch, which delayed heartbeats may still list
 * @param classic null unless it uses the classic protocol. In a classic group, the invariant is up to the leader, and
 *     a group that changes its protocol revokes what that leader has assigned twice.
 */
public record Member(
        MemberProfile profile,
        List<String> replacedIds,
        long joinEpoch,
        long epoch,
        boolean away,
        SortedMap<PartitionKey, Long> assigned,
        SortedMap<PartitionKey, Long> revoking,
        SortedSet<PartitionKey> awaited,
        SortedSet<PartitionKey> released,
        @Nullable ClassicMember classic) {
    public static final int MAX_REPLACED = 16;

    public Member {
        replacedIds = List.copyOf(replacedIds);
        assigned = Collections.unmodifiableSortedMap(new TreeMap<>(assigned));
        revoking = Collections.unmodifiableSortedMap(new TreeMap<>(revoking));
        awaited = Collections.unmodifiableSortedSet(new TreeSet<>(awaited));
        released = Collections.unmodifiableSortedSet(new TreeSet<>(released));
    }

    static Member joining(MemberProfile profile, long epoch) {
        return new Member(
                profile,
                List.of(),
                epoch,
                epoch,
                false,
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeSet<>(),
                new TreeSet<>(),
                null);
    }

    public String id() {
        return profile.id();
    }

    /** Whether the member owns exactly its target assignment. */
    public boolean isReconciled() {
        return revoking.isEmpty() && awaited.isEmpty();
    }

    /** Returns the epoch in which the partition was assigned, or null if the member does not own it. */
    public @Nullable Long ownedSince(PartitionKey partition) {
        Long since = assigned.get(partition);
        return since == null ? revoking.get(partition) : since;
    }

    public boolean ownedInCurrentEpoch(PartitionKey partition) {
        return ownedSince(partition) != null || released.contains(partition);
    }

    /** Returns the partitions that the member may be consuming: the assigned ones, and those it is revoking. */
    public SortedSet<PartitionKey> owned() {
        SortedSet<PartitionKey> owned = new TreeSet<>(assigned.keySet());
        owned.addAll(revoking.keySet());
        return owned;
    }

    /** Returns the target assignment: the assigned and awaited partitions. */
    public SortedSet<PartitionKey> target() {
        SortedSet<PartitionKey> target = new TreeSet<>(assigned.keySet());
        target.addAll(awaited);
        return target;
    }

    /** Whether this classic member of a mixed group has to join or sync before it has exactly its partitions. */
    public boolean isOutOfSync() {
        return classic != null && (classic.syncedEpoch() != epoch || !revoking.isEmpty());
    }

    /** @throws IllegalStateException if the member does not use the classic protocol */
    public ClassicMember requireClassic() {
        if (classic == null) {
            throw new IllegalStateException("the member does not use the classic protocol");
        }
        return classic;
    }

    Member withClassic(ClassicMember changed) {
        return new Member(profile, replacedIds, joinEpoch, epoch, away, assigned, revoking, awaited, released, changed);
    }

    Member withProfile(MemberProfile changed) {
        return new Member(
                changed, replacedIds, joinEpoch, epoch, false, assigned, revoking, awaited, released, classic);
    }

    Member withAway() {
        return new Member(profile, replacedIds, joinEpoch, epoch, true, assigned, revoking, awaited, released, classic);
    }

    Member withPartitions(
            long changedEpoch,
            SortedMap<PartitionKey, Long> nowAssigned,
            SortedMap<PartitionKey, Long> nowRevoking,
            SortedSet<PartitionKey> nowAwaited) {
        SortedSet<PartitionKey> nowReleased = new TreeSet<>();
        if (changedEpoch == epoch) {
            nowReleased.addAll(released);
            nowReleased.addAll(revoking.keySet());
            nowReleased.removeAll(nowRevoking.keySet());
        }
        return new Member(
                profile,
                replacedIds,
                joinEpoch,
                changedEpoch,
                away,
                nowAssigned,
                nowRevoking,
                nowAwaited,
                nowReleased,
                classic);
    }

    /** Transfers the assignment to a successor. Pending revocations complete, because the old process is fenced. */
    Member replacedBy(MemberProfile successor, long takeOverEpoch) {
        SortedMap<PartitionKey, Long> inherited = new TreeMap<>();
        assigned.keySet().forEach(partition -> inherited.put(partition, takeOverEpoch));
        List<String> before = new ArrayList<>();
        before.add(id());
        before.addAll(replacedIds.subList(0, Math.min(replacedIds.size(), MAX_REPLACED - 1)));
        return new Member(
                successor,
                before,
                takeOverEpoch,
                takeOverEpoch,
                false,
                inherited,
                new TreeMap<>(),
                awaited,
                new TreeSet<>(),
                null);
    }
}
