package dev.balsa.broker.coordinator.group.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The immutable offsets that await the marker of their transaction. Several transactions may have one for the same
 * partition, because a transaction can start before the marker of its predecessor arrives. As in Kafka, the committed
 * offset that was written last wins, in whichever order the markers arrive.
 *
 * @param byGroup the offsets by group and partition, oldest first; has no empty values
 * @param byTransaction an index of {@code byGroup}
 */
public record PendingOffsets(
        TreePMap<String, TreePMap<PartitionKey, List<Pending>>> byGroup,
        TreePMap<TransactionKey, TreePSet<Target>> byTransaction) {
    public static final PendingOffsets EMPTY = new PendingOffsets(TreePMap.empty(), TreePMap.empty());

    /** @param offset its sequence orders the commits of the transaction */
    public record Pending(TransactionKey transaction, CommittedOffset offset) {}

    /** The group and partition of an offset. */
    public record Target(String group, PartitionKey partition) implements Comparable<Target> {
        @Override
        public int compareTo(Target other) {
            int byName = group.compareTo(other.group);
            return byName == 0 ? partition.compareTo(other.partition) : byName;
        }
    }

    public TreePMap<PartitionKey, List<Pending>> of(String group) {
        return byGroup.getOrDefault(group, TreePMap.empty());
    }

    public List<Pending> of(String group, PartitionKey partition) {
        return of(group).getOrDefault(partition, List.of());
    }

    /** Counts the pending offsets of a partition, except that of the given transaction. */
    public int countOthers(String group, PartitionKey partition, TransactionKey transaction) {
        return without(new Target(group, partition), transaction).size();
    }

    public Set<Target> targets(TransactionKey transaction) {
        return byTransaction.getOrDefault(transaction, TreePSet.empty());
    }

    /** Replaces all pending offsets of the target. */
    public PendingOffsets with(Target target, List<Pending> offsets) {
        List<Pending> replaced = of(target.group(), target.partition());
        if (replaced.isEmpty() && offsets.isEmpty()) {
            return this;
        }
        TreePMap<TransactionKey, TreePSet<Target>> index = byTransaction;
        for (Pending old : replaced) {
            TreePSet<Target> rest =
                    index.getOrDefault(old.transaction(), TreePSet.empty()).minus(target);
            index = rest.isEmpty() ? index.minus(old.transaction()) : index.plus(old.transaction(), rest);
        }
        for (Pending added : offsets) {
            index = index.plus(
                    added.transaction(),
                    index.getOrDefault(added.transaction(), TreePSet.empty()).plus(target));
        }
        TreePMap<PartitionKey, List<Pending>> group = offsets.isEmpty()
                ? of(target.group()).minus(target.partition())
                : of(target.group()).plus(target.partition(), List.copyOf(offsets));
        return new PendingOffsets(
                group.isEmpty() ? byGroup.minus(target.group()) : byGroup.plus(target.group(), group), index);
    }

    /** Adds the newest offset of the target, in place of an earlier one of the same transaction. */
    PendingOffsets plus(Target target, Pending added) {
        List<Pending> offsets = without(target, added.transaction());
        offsets.add(added);
        return with(target, offsets);
    }

    PendingOffsets minus(Target target, TransactionKey transaction) {
        return with(target, without(target, transaction));
    }

    private List<Pending> without(Target target, TransactionKey transaction) {
        return new ArrayList<>(of(target.group(), target.partition()).stream()
                .filter(pending -> !pending.transaction().equals(transaction))
                .toList());
    }
}
