package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.assign.AssignmentInput;
import dev.balsa.broker.coordinator.group.assign.Assignor;
import dev.balsa.broker.coordinator.group.assign.ShareAssignor;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.AssignmentMade;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceRecorded;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes a new target assignment and starts reconciliation. Members keep retained partitions, revoke lost ones,
 * receive unowned ones and wait for the rest. Follows KIP-848, except that partitions transfer individually, so a
 * member need not finish revoking before it receives new ones.
 */
final class Rebalancer {
    /** Static members by instance id, then dynamic members in join order, so a new dynamic member shifts no other. */
    private static final Comparator<Member> ORDER = Comparator.comparing(
                    (Member member) -> !member.profile().isStatic())
            .thenComparing(member -> member.profile().instanceId())
            .thenComparingLong(Member::joinEpoch)
            .thenComparing(Member::id);

    private final Group group;
    private final TopicCatalog catalog;
    private final Subscriptions subscriptions;
    private final List<Member> members = new ArrayList<>();

    /** @param group the state after the changes that triggered the rebalance */
    Rebalancer(Group group, TopicCatalog catalog) {
        this.group = group;
        this.catalog = catalog;
        this.subscriptions = new Subscriptions(catalog);
        members.addAll(group.members().values());
        members.sort(ORDER);
    }

    /** @param before the group as of its last assignment, or null if it is new */
    List<GroupRecord> rebalance(@Nullable Group before, List<GroupEvent> reasons, long nowMs) {
        SortedMap<UUID, Integer> covered = subscriptions.subscribedTopics(group);
        Assignor assignor = group.hasOnlyClassicMembers()
                ? Assignor.STICKY
                : Assignor.selectByVote(members.stream()
                        .map(member -> member.profile().assignor())
                        .toList());
        List<SortedSet<PartitionKey>> targets = members.isEmpty()
                ? List.of()
                : group.isShare() ? ShareAssignor.assign(input(covered)) : assignor.assign(input(covered));
        String assignorName = group.isShare() ? MemberProfile.SHARE_ASSIGNOR : assignor.wireName();

        long epoch = group.epoch() + 1;
        List<GroupRecord> records = new ArrayList<>();
        for (int index = 0; index < members.size(); index++) {
            GroupRecord changed = reconcile(members.get(index), targets.get(index), epoch);
            if (changed != null) {
                records.add(changed);
            }
        }
        // An empty group keeps the partition counts, to recognize the partitions that are added before it resumes.
        SortedMap<UUID, Integer> topics =
                members.isEmpty() && before != null ? subscriptions.lastAssignedTopics(before) : covered;
        boolean isSame = topics.equals(group.topics()) && assignorName.equals(group.assignor());
        if (!isSame || !records.isEmpty()) {
            records.addFirst(new AssignmentMade(group.name(), epoch, assignorName, topics));
        }
        records.add(new RebalanceRecorded(
                group.name(),
                new Rebalance(
                        records.isEmpty() ? group.epoch() : epoch,
                        nowMs,
                        Rebalance.OPEN,
                        reasons.subList(0, Math.min(reasons.size(), Rebalance.MAX_EVENTS)),
                        Math.max(0, reasons.size() - Rebalance.MAX_EVENTS),
                        members.size(),
                        covered.values().stream().mapToInt(Integer::intValue).sum(),
                        countMoved(targets))));
        return records;
    }

    private AssignmentInput input(SortedMap<UUID, Integer> covered) {
        List<TopicCatalog.Topic> topics = new ArrayList<>();
        for (UUID id : covered.keySet()) {
            TopicCatalog.Topic topic = catalog.byId(id);
            if (topic != null) {
                topics.add(topic);
            }
        }
        topics.sort(Comparator.comparing(TopicCatalog.Topic::name));
        return new AssignmentInput(
                topics.stream()
                        .map(topic -> new AssignmentInput.Topic(topic.id(), topic.partitions()))
                        .toList(),
                members.stream()
                        .map(member -> new AssignmentInput.Subscriber(
                                member.id(),
                                subscriptions.resolve(member.profile().subscription()),
                                member.target()))
                        .toList());
    }

    /** Marks all new partitions as awaited; {@link AssignmentReconciler} then assigns the unowned ones. */
    private @Nullable GroupRecord reconcile(Member member, SortedSet<PartitionKey> target, long epoch) {
        SortedMap<PartitionKey, Long> assigned = new TreeMap<>(member.assigned());
        assigned.keySet().retainAll(target);
        if (group.isShare()) {
            // Record locks keep the members apart, so nothing is revoked or awaited.
            target.forEach(partition -> assigned.putIfAbsent(partition, epoch));
        }
        SortedMap<PartitionKey, Long> revoking = new TreeMap<>(member.revoking());
        if (member.away()) {
            // The member's process has stopped, so there is no acknowledgement to wait for.
            revoking.clear();
        } else if (!group.isShare()) {
            member.assigned().forEach((partition, since) -> {
                if (!target.contains(partition)) {
                    revoking.put(partition, since);
                }
            });
        }
        SortedSet<PartitionKey> awaited = new TreeSet<>(target);
        awaited.removeAll(assigned.keySet());
        boolean isSame = assigned.equals(member.assigned())
                && revoking.equals(member.revoking())
                && awaited.equals(member.awaited());
        if (isSame) {
            return null;
        }
        boolean isVisibleToMember = !assigned.equals(member.assigned());
        return new PartitionsChanged(
                group.name(), member.id(), isVisibleToMember ? epoch : member.epoch(), assigned, revoking, awaited);
    }

    private int countMoved(List<SortedSet<PartitionKey>> targets) {
        Map<PartitionKey, String> before = new HashMap<>();
        members.forEach(member -> member.target().forEach(partition -> before.put(partition, member.id())));
        int moved = 0;
        for (int index = 0; index < members.size(); index++) {
            for (PartitionKey partition : targets.get(index)) {
                if (!members.get(index).id().equals(before.get(partition))) {
                    moved++;
                }
            }
        }
        return moved;
    }
}
