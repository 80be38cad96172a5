package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceCompleted;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Assigns released partitions to the members that are waiting for them. */
final class AssignmentReconciler {
    private AssignmentReconciler() {}

    /** @param group the state after the partitions were released */
    static List<GroupRecord> assignReleased(Group group) {
        Set<PartitionKey> owned = owned(group);
        long epoch = group.epoch() + 1;
        List<GroupRecord> records = new ArrayList<>();
        boolean reconciled = true;
        for (Member member : group.members().values()) {
            SortedSet<PartitionKey> waiting = new TreeSet<>(member.awaited());
            waiting.removeIf(partition -> !owned.contains(partition));
            if (waiting.size() < member.awaited().size()) {
                SortedMap<PartitionKey, Long> assigned = new TreeMap<>(member.assigned());
                for (PartitionKey partition : member.awaited()) {
                    if (!waiting.contains(partition)) {
                        assigned.put(partition, epoch);
                    }
                }
                records.add(
                        new PartitionsChanged(group.name(), member.id(), epoch, assigned, member.revoking(), waiting));
            }
            reconciled &= waiting.isEmpty() && member.revoking().isEmpty();
        }
        if (reconciled && group.isRebalancing()) {
            records.add(new RebalanceCompleted(group.name()));
        }
        return records;
    }

    /** Returns the partitions that some member may still consume or commit offsets for. */
    private static Set<PartitionKey> owned(Group group) {
        Set<PartitionKey> owned = new HashSet<>();
        for (Map.Entry<String, Member> entry : group.members().entrySet()) {
            owned.addAll(entry.getValue().assigned().keySet());
            owned.addAll(entry.getValue().revoking().keySet());
        }
        return owned;
    }
}
