package dev.balsa.broker.coordinator.group.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The immutable state of one consumer group.
 *
 * @param epoch increases with every membership or assignment change
 * @param assignor produced the current assignment; empty before the first
 * @param topics partition counts of the topics in the current assignment; for an empty group, in its last one
 * @param members by member id
 * @param history rebalances, newest first, at most {@link #MAX_HISTORY}
 * @param emptySinceMs when the last member left, or the creation time if there never was one
 */
public record Group(
        String name,
        long epoch,
        String assignor,
        SortedMap<UUID, Integer> topics,
        TreePMap<String, Member> members,
        TreePMap<PartitionKey, CommittedOffset> offsets,
        List<Rebalance> history,
        long emptySinceMs) {
    public static final int MAX_HISTORY = 50;

    public Group {
        topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
        history = List.copyOf(history);
    }

    static Group empty(String name, long epoch, long nowMs) {
        return new Group(name, epoch, "", new TreeMap<>(), TreePMap.empty(), TreePMap.empty(), List.of(), nowMs);
    }

    public @Nullable Member member(String id) {
        return members.get(id);
    }

    /** The member with this instance id, null if there is none. */
    public @Nullable Member instance(String instanceId) {
        return instanceId.isEmpty()
                ? null
                : find(member -> member.profile().instanceId().equals(instanceId));
    }

    /** Returns the static member that replaced the given one, or null. */
    public @Nullable Member successorOf(String memberId) {
        return memberId.isEmpty() ? null : find(member -> member.replacedIds().contains(memberId));
    }

    private @Nullable Member find(Predicate<Member> predicate) {
        for (Map.Entry<String, Member> entry : members.entrySet()) {
            if (predicate.test(entry.getValue())) {
                return entry.getValue();
            }
        }
        return null;
    }

    /** Whether every member has reached its target assignment. */
    public boolean isReconciled() {
        return find(member -> !member.isReconciled()) == null;
    }

    /** Whether the latest rebalance has no completion record yet. */
    public boolean isRebalancing() {
        return !history.isEmpty() && history.getFirst().completedAtMs() == Rebalance.OPEN;
    }

    public Group withMembersAndOffsets(
            TreePMap<String, Member> loadedMembers, TreePMap<PartitionKey, CommittedOffset> loadedOffsets) {
        return new Group(name, epoch, assignor, topics, loadedMembers, loadedOffsets, history, emptySinceMs);
    }

    Group withEpoch(long newEpoch) {
        return new Group(name, Math.max(epoch, newEpoch), assignor, topics, members, offsets, history, emptySinceMs);
    }

    Group withMember(Member member) {
        return withMembers(members.plus(member.id(), member));
    }

    Group withMembers(TreePMap<String, Member> changed) {
        return new Group(name, epoch, assignor, topics, changed, offsets, history, emptySinceMs);
    }

    Group emptiedAt(long nowMs) {
        return new Group(name, epoch, assignor, topics, members, offsets, history, nowMs);
    }

    Group withOffsets(TreePMap<PartitionKey, CommittedOffset> changed) {
        return new Group(name, epoch, assignor, topics, members, changed, history, emptySinceMs);
    }

    Group withAssignment(String usedAssignor, SortedMap<UUID, Integer> coveredTopics) {
        return new Group(name, epoch, usedAssignor, coveredTopics, members, offsets, history, emptySinceMs);
    }

    Group withRebalance(Rebalance rebalance) {
        List<Rebalance> updated = new ArrayList<>(history.size() + 1);
        updated.add(rebalance);
        updated.addAll(history.subList(0, Math.min(history.size(), MAX_HISTORY - 1)));
        return withHistory(updated);
    }

    Group completedAt(long nowMs) {
        if (history.isEmpty() || history.getFirst().completedAtMs() != Rebalance.OPEN) {
            return this;
        }
        List<Rebalance> changed = new ArrayList<>(history);
        changed.set(0, history.getFirst().completed(nowMs));
        return withHistory(changed);
    }

    private Group withHistory(List<Rebalance> changed) {
        return new Group(name, epoch, assignor, topics, members, offsets, changed, emptySinceMs);
    }
}
