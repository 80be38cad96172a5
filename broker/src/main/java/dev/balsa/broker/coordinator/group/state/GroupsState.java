package dev.balsa.broker.coordinator.group.state;

import dev.balsa.broker.coordinator.group.state.GroupRecord.AssignmentMade;
import dev.balsa.broker.coordinator.group.state.GroupRecord.GroupRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberAway;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberReplaced;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MemberStored;
import dev.balsa.broker.coordinator.group.state.GroupRecord.MetadataSeen;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsCommitted;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsPending;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsRemoved;
import dev.balsa.broker.coordinator.group.state.GroupRecord.PartitionsChanged;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceCompleted;
import dev.balsa.broker.coordinator.group.state.GroupRecord.RebalanceRecorded;
import dev.balsa.broker.coordinator.group.state.GroupRecord.TransactionEnded;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Target;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.time.ClusterTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of all groups in one partition of the group topic.
 *
 * @param groups by name; those with members are always in the heap
 * @param epochFloor the highest epoch of any deleted group; a recreated group starts above it, which fences former
 *     members
 * @param lastTimeMs the latest record timestamp; decreases only after a wrong clock
 * @param metadataVersion the metadata that a leader must reach before it handles requests
 */
public record GroupsState(
        CachedTable<Group> groups,
        PendingOffsets pending,
        long epochFloor,
        long lastTimeMs,
        MetadataVersion metadataVersion) {
    public static final CachedTable.Weigher<Group> WEIGHER = new CachedTable.Weigher<>() {
        @Override
        public long sizeBytes(Group group) {
            return group.sizeBytes();
        }

        @Override
        public boolean isIdle(Group group) {
            return group.members().isEmpty();
        }
    };
    public static final GroupsState EMPTY =
            new GroupsState(CachedTable.empty(WEIGHER), PendingOffsets.EMPTY, 0, 0, MetadataVersion.NONE);

    public @Nullable Group group(String name) {
        return groups.get(name);
    }

    /** Returns an equal state in which looking up this group does not read the state database. */
    public GroupsState withResident(String name) {
        return name.isEmpty() || groups.getResident(name) != null ? this : with(groups.withResident(name));
    }

    /** Returns the group, or a new empty one. */
    public Group groupOrNew(String name, long nowMs) {
        Group group = groups.get(name);
        return group == null ? Group.empty(name, epochFloor, nowMs) : group;
    }

    /**
     * Returns the state after applying the records.
     *
     * @throws IllegalStateException if a record conflicts with the state, which means that the replica has diverged
     */
    public GroupsState apply(Iterable<GroupRecord> records, long timeMs) {
        long nextTimeMs = timeMs > 0 ? ClusterTime.next(lastTimeMs, timeMs) : lastTimeMs;
        GroupsState state = new GroupsState(groups, pending, epochFloor, nextTimeMs, metadataVersion);
        for (GroupRecord record : records) {
            state = state.withResident(record.group()).apply(record);
        }
        return state;
    }

    private GroupsState apply(GroupRecord record) {
        return switch (record) {
            case MetadataSeen seen ->
                new GroupsState(groups, pending, epochFloor, lastTimeMs, metadataVersion.max(seen.version()));
            case GroupRemoved removed -> {
                Group group = existing(removed);
                yield new GroupsState(
                        groups.with(group.name(), null),
                        pending,
                        Math.max(epochFloor, group.epoch()),
                        lastTimeMs,
                        metadataVersion);
            }
            case MemberStored stored -> with(store(groupOrNew(stored.group(), lastTimeMs), stored));
            case GroupRecord.Classic classic ->
                with(ClassicRecords.apply(groupOrNew(classic.group(), lastTimeMs), classic, lastTimeMs));
            case OffsetsCommitted committed -> commit(committed);
            case OffsetsPending added -> addPending(added);
            case TransactionEnded ended -> end(ended);
            case MemberReplaced replaced -> with(replace(existing(replaced), replaced));
            case MemberRemoved removed -> with(remove(existing(removed), removed));
            case MemberAway away -> {
                Group group = existing(away);
                yield with(group.withMember(member(group, away.memberId()).withAway()));
            }
            case PartitionsChanged changed -> with(change(existing(changed), changed));
            case AssignmentMade made ->
                with(existing(made).withEpoch(made.epoch()).withAssignment(made.assignor(), made.topics()));
            case RebalanceRecorded recorded -> with(existing(recorded).withRebalance(recorded.rebalance()));
            case RebalanceCompleted completed -> with(existing(completed).completedAt(lastTimeMs));
            case GroupRecord.GroupClaimed claimed -> with(existing(claimed).withClaim(claimed.claim()));
            case OffsetsRemoved removed -> with(removeOffsets(existing(removed), removed));
        };
    }

    public GroupsState with(Group group) {
        return with(groups.with(group.name(), group));
    }

    public GroupsState with(CachedTable<Group> changed) {
        return new GroupsState(changed, pending, epochFloor, lastTimeMs, metadataVersion);
    }

    public GroupsState with(PendingOffsets changed) {
        return new GroupsState(groups, changed, epochFloor, lastTimeMs, metadataVersion);
    }

    private Group existing(GroupRecord record) {
        Group group = groups.get(record.group());
        if (group == null) {
            throw new IllegalStateException(
                    "there is no group for " + record.getClass().getSimpleName());
        }
        return group;
    }

    static Member member(Group group, String id) {
        Member member = group.member(id);
        if (member == null) {
            throw new IllegalStateException("a group record refers to an unknown member");
        }
        return member;
    }

    private static Group store(Group group, MemberStored stored) {
        Member known = group.member(stored.profile().id());
        Member member =
                known == null ? Member.joining(stored.profile(), stored.epoch()) : known.withProfile(stored.profile());
        return group.withEpoch(stored.epoch()).withMember(member).withClassic(null);
    }

    private static Group replace(Group group, MemberReplaced replaced) {
        Member successor = member(group, replaced.replacedId()).replacedBy(replaced.profile(), replaced.epoch());
        return group.withEpoch(replaced.epoch())
                .withMembers(group.members().minus(replaced.replacedId()).plus(successor.id(), successor));
    }

    private Group remove(Group group, MemberRemoved removed) {
        Group left =
                group.withEpoch(removed.epoch()).withMembers(group.members().minus(removed.memberId()));
        if (left.members().isEmpty() && left.classic() != null) {
            left = left.withClassic(left.classic().in(ClassicGroup.Phase.STABLE));
        }
        return left.members().isEmpty()
                ? left.withAssignment(left.assignor(), new TreeMap<>()).emptiedAt(lastTimeMs)
                : left;
    }

    private static Group change(Group group, PartitionsChanged changed) {
        return group.withEpoch(changed.epoch())
                .withMember(member(group, changed.memberId())
                        .withPartitions(changed.epoch(), changed.assigned(), changed.revoking(), changed.awaited()));
    }

    private GroupsState commit(OffsetsCommitted committed) {
        PendingOffsets remaining = pending;
        for (PartitionKey partition : committed.offsets().keySet()) {
            remaining = remaining.with(new Target(committed.group(), partition), List.of());
        }
        return with(commit(committed.group(), committed.offsets())).with(remaining);
    }

    private GroupsState addPending(OffsetsPending added) {
        PendingOffsets changed = pending;
        for (Map.Entry<PartitionKey, CommittedOffset> entry : added.offsets().entrySet()) {
            changed = changed.plus(
                    new Target(added.group(), entry.getKey()), new Pending(added.transaction(), entry.getValue()));
        }
        return with(changed);
    }

    private GroupsState end(TransactionEnded ended) {
        GroupsState state = this;
        for (Target target : pending.targets(ended.transaction())) {
            state = ended.isCommitted()
                    ? state.commitPending(target, ended.transaction())
                    : state.with(state.pending.minus(target, ended.transaction()));
        }
        return state;
    }

    /** Also drops the offsets that were written earlier, whose markers must not rewind this one. */
    private GroupsState commitPending(Target target, TransactionKey transaction) {
        List<Pending> offsets = pending.of(target.group(), target.partition());
        int index = offsets.stream().map(Pending::transaction).toList().indexOf(transaction);
        return with(commit(
                        target.group(),
                        Map.of(target.partition(), offsets.get(index).offset())))
                .with(pending.with(target, offsets.subList(index + 1, offsets.size())));
    }

    private Group commit(String name, Map<PartitionKey, CommittedOffset> committed) {
        Group group = groupOrNew(name, lastTimeMs);
        Map<PartitionKey, @Nullable CommittedOffset> offsets = new LinkedHashMap<>();
        for (Map.Entry<PartitionKey, CommittedOffset> entry : committed.entrySet()) {
            CommittedOffset offset = entry.getValue();
            CommittedOffset previous = group.offsets().get(entry.getKey());
            offsets.put(
                    entry.getKey(),
                    new CommittedOffset(
                            offset.offset(),
                            offset.leaderEpoch(),
                            offset.metadata(),
                            commitTimeMs(previous),
                            offset.writerEpoch(),
                            offset.committerId(),
                            offset.sequence(),
                            offset.recoveryTerm(),
                            previous == null || offset.importedOffset().isPresent()
                                    ? offset.importedOffset()
                                    : previous.importedOffset(),
                            offset.isImported()));
        }
        return group.withOffsets(offsets);
    }

    /** The log's time stands still after a clock was set back, but a mirror's import tells commits apart by time. */
    private long commitTimeMs(@Nullable CommittedOffset previous) {
        return previous == null ? lastTimeMs : ClusterTime.next(previous.committedAtMs() + 1, lastTimeMs);
    }

    private static Group removeOffsets(Group group, OffsetsRemoved removed) {
        Map<PartitionKey, @Nullable CommittedOffset> offsets = new LinkedHashMap<>();
        removed.partitions().forEach(partition -> offsets.put(partition, null));
        return group.withOffsets(offsets);
    }
}
