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
 * @param classic null unless a member computes the assignment, or did so last
 * @param metadataChars the total length of the offsets' metadata
 */
public record Group(
        String name,
        long epoch,
        String assignor,
        SortedMap<UUID, Integer> topics,
        TreePMap<String, Member> members,
        TreePMap<PartitionKey, CommittedOffset> offsets,
        List<Rebalance> history,
        long emptySinceMs,
        @Nullable ClassicGroup classic,
        long metadataChars,
        GroupClaim claim) {
    public static final int MAX_HISTORY = 50;
    /** Estimates of the heap for a group, for a rebalance, and for an offset, partition or topic without its text. */
    public static final long BASE_BYTES = 512;

    public static final long REBALANCE_BYTES = 512;
    public static final long ENTRY_BYTES = 128;

    public Group {
        topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
        history = List.copyOf(history);
    }

    static Group empty(String name, long epoch, long nowMs) {
        return new Group(
                name,
                epoch,
                "",
                new TreeMap<>(),
                TreePMap.empty(),
                TreePMap.empty(),
                List.of(),
                nowMs,
                null,
                0,
                GroupClaim.NONE);
    }

    public @Nullable Member member(String id) {
        return members.get(id);
    }

    /** Returns null unless the member exists and uses the classic protocol. */
    public @Nullable Member classicMember(String id) {
        Member member = members.get(id);
        return member == null || member.classic() == null ? null : member;
    }

    /** Whether the group has members, and all of them use the classic protocol. */
    public boolean hasOnlyClassicMembers() {
        return !members.isEmpty() && find(member -> member.classic() == null) == null;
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

    /** An estimate of the heap that the group retains without its members. Takes constant time. */
    public long sizeBytes() {
        return BASE_BYTES
                + REBALANCE_BYTES * history.size()
                + ENTRY_BYTES * (topics.size() + offsets.size())
                + metadataChars;
    }

    /** Whether every member has reached its target assignment. */
    public boolean isReconciled() {
        return classic == null
                ? find(member -> !member.isReconciled() || member.isOutOfSync()) == null
                : classic.phase() == ClassicGroup.Phase.STABLE;
    }

    /** Whether the members share their partitions (KIP-932). Such a group is stored only while it has members. */
    public boolean isShare() {
        return classic == null
                && !members.isEmpty()
                && members.firstEntry().getValue().profile().isShare();
    }

    /** Whether the latest rebalance has no completion record yet. */
    public boolean isRebalancing() {
        return !history.isEmpty() && history.getFirst().completedAtMs() == Rebalance.OPEN;
    }

    public Group withMembersAndOffsets(
            TreePMap<String, Member> loadedMembers, TreePMap<PartitionKey, CommittedOffset> loadedOffsets) {
        long chars = 0;
        for (Map.Entry<PartitionKey, CommittedOffset> entry : loadedOffsets.entrySet()) {
            chars += entry.getValue().metadata().length();
        }
        return new Group(
                name,
                epoch,
                assignor,
                topics,
                loadedMembers,
                loadedOffsets,
                history,
                emptySinceMs,
                classic,
                chars,
                claim);
    }

    /** @throws IllegalStateException if this is not a classic group */
    public ClassicGroup requireClassic() {
        if (classic == null) {
            throw new IllegalStateException("the group does not use the classic protocol");
        }
        return classic;
    }

    /** Returns the protocol type of a classic group, or an empty string for any other group. */
    public String protocolType() {
        return classic == null ? "" : classic.protocolType();
    }

    /** Whether the coordinator can tell from the members' subscriptions which topics they read. */
    public boolean hasKnownSubscriptions() {
        return classic == null || classic.isConsumer() || members.isEmpty();
    }

    Group withClassic(@Nullable ClassicGroup changed) {
        return new Group(
                name, epoch, assignor, topics, members, offsets, history, emptySinceMs, changed, metadataChars, claim);
    }

    /** Adds to the latest rebalance the figures that a classic group knows only at its end. */
    Group withOutcome(int partitions, int moved) {
        if (!isRebalancing()) {
            return this;
        }
        List<Rebalance> changed = new ArrayList<>(history);
        changed.set(0, history.getFirst().withOutcome(partitions, moved));
        return withHistory(changed);
    }

    Group withClaim(GroupClaim changed) {
        return new Group(
                name,
                epoch,
                assignor,
                topics,
                members,
                offsets,
                history,
                emptySinceMs,
                classic,
                metadataChars,
                changed);
    }

    Group withEpoch(long newEpoch) {
        return new Group(
                name,
                Math.max(epoch, newEpoch),
                assignor,
                topics,
                members,
                offsets,
                history,
                emptySinceMs,
                classic,
                metadataChars,
                claim);
    }

    Group withMember(Member member) {
        return withMembers(members.plus(member.id(), member));
    }

    Group withMembers(TreePMap<String, Member> changed) {
        return new Group(
                name, epoch, assignor, topics, changed, offsets, history, emptySinceMs, classic, metadataChars, claim);
    }

    Group emptiedAt(long nowMs) {
        return new Group(
                name, epoch, assignor, topics, members, offsets, history, nowMs, classic, metadataChars, claim);
    }

    /** @param changes a null value removes the partition's offset */
    Group withOffsets(Map<PartitionKey, @Nullable CommittedOffset> changes) {
        TreePMap<PartitionKey, CommittedOffset> changed = offsets;
        long chars = metadataChars;
        for (Map.Entry<PartitionKey, @Nullable CommittedOffset> change : changes.entrySet()) {
            CommittedOffset before = changed.get(change.getKey());
            CommittedOffset after = change.getValue();
            chars += (after == null ? 0 : after.metadata().length())
                    - (before == null ? 0 : before.metadata().length());
            changed = after == null ? changed.minus(change.getKey()) : changed.plus(change.getKey(), after);
        }
        return new Group(name, epoch, assignor, topics, members, changed, history, emptySinceMs, classic, chars, claim);
    }

    Group withAssignment(String usedAssignor, SortedMap<UUID, Integer> coveredTopics) {
        return new Group(
                name,
                epoch,
                usedAssignor,
                coveredTopics,
                members,
                offsets,
                history,
                emptySinceMs,
                classic,
                metadataChars,
                claim);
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
        return new Group(
                name, epoch, assignor, topics, members, offsets, changed, emptySinceMs, classic, metadataChars, claim);
    }
}
