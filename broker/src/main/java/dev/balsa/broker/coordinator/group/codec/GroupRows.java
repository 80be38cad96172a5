package dev.balsa.broker.coordinator.group.codec;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Target;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.replication.statemachine.MapDiff;
import dev.balsa.proto.internal.v1.StoredGroup;
import dev.balsa.proto.internal.v1.StoredGroupCounters;
import dev.balsa.proto.internal.v1.StoredMember;
import dev.balsa.proto.internal.v1.StoredOffset;
import dev.balsa.proto.internal.v1.StoredPendingOffsets;
import dev.balsa.proto.internal.v1.StoredRebalance;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * Maps group state to key-value rows. A key consists of the table, the length-prefixed group name, and a member id or a
 * topic id and partition. A group's rows are therefore contiguous within each table.
 */
public final class GroupRows {
    // Table 1 is reserved for the applied index.
    private static final byte COUNTERS = 2;
    private static final byte GROUPS = 3;
    private static final byte MEMBERS = 4;
    private static final byte OFFSETS = 5;
    private static final byte PENDING = 6;

    private GroupRows() {}

    /** Identifies one row. */
    public sealed interface Row {
        /** Counters shared by all groups. */
        record Counters() implements Row {}

        /** Group-level metadata. */
        record OfGroup(String group) implements Row {}

        record OfMember(String group, String memberId) implements Row {}

        record OfOffset(String group, PartitionKey partition) implements Row {}

        record OfPendingOffsets(String group, PartitionKey partition) implements Row {}
    }

    /** Reports at least the rows in which two states differ. */
    public static void diff(GroupsState before, GroupsState after, Consumer<Row> changed) {
        changed.accept(new Row.Counters());
        for (String name : MapDiff.changedKeys(before.groups(), after.groups())) {
            Group older = before.groupOrNew(name, 0);
            Group newer = after.groupOrNew(name, 0);
            // An offset commit leaves the group's own row, with its rebalance history, unchanged.
            if (before.group(name) == null
                    || after.group(name) == null
                    || !older.withMembersAndOffsets(newer.members(), newer.offsets())
                            .equals(newer)) {
                changed.accept(new Row.OfGroup(name));
            }
            MapDiff.changedKeys(older.members(), newer.members())
                    .forEach(member -> changed.accept(new Row.OfMember(name, member)));
            MapDiff.changedKeys(older.offsets(), newer.offsets())
                    .forEach(partition -> changed.accept(new Row.OfOffset(name, partition)));
        }
        for (String name :
                MapDiff.changedKeys(before.pending().byGroup(), after.pending().byGroup())) {
            MapDiff.changedKeys(before.pending().of(name), after.pending().of(name))
                    .forEach(partition -> changed.accept(new Row.OfPendingOffsets(name, partition)));
        }
    }

    public static byte[] key(Row row) {
        return switch (row) {
            case Row.Counters() -> new byte[] {COUNTERS};
            case Row.OfGroup(String group) -> key(GROUPS, group, new byte[0]);
            case Row.OfMember(String group, String memberId) ->
                key(MEMBERS, group, memberId.getBytes(StandardCharsets.UTF_8));
            case Row.OfOffset(String group, PartitionKey partition) -> key(OFFSETS, group, key(partition));
            case Row.OfPendingOffsets(String group, PartitionKey partition) -> key(PENDING, group, key(partition));
        };
    }

    private static byte[] key(PartitionKey partition) {
        return ByteBuffer.allocate(20)
                .putLong(partition.topicId().getMostSignificantBits())
                .putLong(partition.topicId().getLeastSignificantBits())
                .putInt(partition.partition())
                .array();
    }

    private static byte[] key(byte table, String group, byte[] rest) {
        byte[] name = group.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(3 + name.length + rest.length)
                .put(table)
                .putShort((short) name.length)
                .put(name)
                .put(rest)
                .array();
    }

    /** Returns the row's encoded value, or null if the state has no such row. */
    public static byte @Nullable [] value(Row row, GroupsState state) {
        return switch (row) {
            case Row.Counters() ->
                StoredGroupCounters.newBuilder()
                        .setEpochFloor(state.epochFloor())
                        .setLastTimeMs(state.lastTimeMs())
                        .setMetadataVersion(state.metadataVersion().index())
                        .setFencedDirectories(state.metadataVersion().fencedDirectories())
                        .build()
                        .toByteArray();
            case Row.OfGroup(String name) -> {
                Group group = state.group(name);
                yield group == null ? null : write(group).toByteArray();
            }
            case Row.OfMember(String name, String memberId) -> {
                Group group = state.group(name);
                Member member = group == null ? null : group.member(memberId);
                yield member == null ? null : write(member).toByteArray();
            }
            case Row.OfOffset(String name, PartitionKey partition) -> {
                Group group = state.group(name);
                CommittedOffset offset = group == null ? null : group.offsets().get(partition);
                yield offset == null
                        ? null
                        : GroupValueCodec.write(partition, offset).toByteArray();
            }
            case Row.OfPendingOffsets(String name, PartitionKey partition) -> {
                List<Pending> offsets = state.pending().of(name, partition);
                yield offsets.isEmpty() ? null : write(partition, offsets).toByteArray();
            }
        };
    }

    private static StoredPendingOffsets write(PartitionKey partition, List<Pending> offsets) {
        StoredPendingOffsets.Builder message = StoredPendingOffsets.newBuilder();
        for (Pending pending : offsets) {
            message.addOffsetsBuilder()
                    .setProducerId(pending.transaction().producerId())
                    .setTransactionNumber(pending.transaction().number())
                    .setOffset(GroupValueCodec.write(partition, pending.offset()));
        }
        return message.build();
    }

    private static StoredGroup write(Group group) {
        StoredGroup.Builder message = StoredGroup.newBuilder()
                .setEpoch(group.epoch())
                .setAssignor(group.assignor())
                .addAllTopics(GroupValueCodec.writeTopics(group.topics()))
                .setEmptySinceMs(group.emptySinceMs());
        if (group.classic() != null) {
            message.setClassic(ClassicCodec.write(group.classic()));
        }
        group.history().forEach(rebalance -> message.addHistory(GroupValueCodec.write(rebalance)));
        return message.build();
    }

    private static StoredMember write(Member member) {
        StoredMember.Builder message = StoredMember.newBuilder()
                .setProfile(GroupValueCodec.write(member.profile()))
                .addAllReplacedIds(member.replacedIds())
                .setJoinEpoch(member.joinEpoch())
                .setEpoch(member.epoch())
                .setAway(member.away())
                .addAllAssigned(GroupValueCodec.write(member.assigned()))
                .addAllRevoking(GroupValueCodec.write(member.revoking()))
                .addAllAwaited(GroupValueCodec.write(member.awaited()))
                .addAllReleased(GroupValueCodec.write(member.released()));
        if (member.classic() != null) {
            message.setClassic(ClassicCodec.write(member.classic()));
        }
        return message.build();
    }

    /** Rebuilds the state from rows. A group's own row must precede its member and offset rows. */
    public static final class Reader {
        private GroupsState state = GroupsState.EMPTY;

        /** @throws GroupFormatException if the row is malformed */
        public void add(byte[] key, byte[] value) throws GroupFormatException {
            try {
                ByteBuffer rest = ByteBuffer.wrap(key);
                byte table = rest.get();
                switch (table) {
                    case COUNTERS -> counters(StoredGroupCounters.parseFrom(value));
                    case GROUPS -> group(name(rest), StoredGroup.parseFrom(value));
                    case MEMBERS -> member(existing(name(rest)), StoredMember.parseFrom(value));
                    case OFFSETS -> offset(existing(name(rest)), StoredOffset.parseFrom(value));
                    case PENDING -> pending(name(rest), StoredPendingOffsets.parseFrom(value));
                    default -> throw new GroupFormatException("a row belongs to the unknown table " + table);
                }
            } catch (InvalidProtocolBufferException | BufferUnderflowException e) {
                throw new GroupFormatException("cannot parse a group state row: " + e.getMessage());
            }
        }

        public GroupsState state() {
            return state;
        }

        private static String name(ByteBuffer rest) {
            byte[] name = new byte[Short.toUnsignedInt(rest.getShort())];
            rest.get(name);
            return new String(name, StandardCharsets.UTF_8);
        }

        private Group existing(String name) throws GroupFormatException {
            Group group = state.group(name);
            if (group == null) {
                throw new GroupFormatException("a member or offset row refers to a missing group");
            }
            return group;
        }

        private void counters(StoredGroupCounters message) {
            state = new GroupsState(
                    state.groups(),
                    state.pending(),
                    message.getEpochFloor(),
                    message.getLastTimeMs(),
                    new MetadataVersion(message.getFencedDirectories(), message.getMetadataVersion()));
        }

        private void group(String name, StoredGroup message) throws GroupFormatException {
            List<Rebalance> history = new ArrayList<>();
            for (StoredRebalance rebalance : message.getHistoryList()) {
                history.add(GroupValueCodec.read(rebalance));
            }
            put(new Group(
                    name,
                    message.getEpoch(),
                    message.getAssignor(),
                    GroupValueCodec.readTopics(message.getTopicsList()),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    history,
                    message.getEmptySinceMs(),
                    message.hasClassic() ? ClassicCodec.read(message.getClassic()) : null));
        }

        private void member(Group group, StoredMember message) {
            Member member = new Member(
                    GroupValueCodec.read(message.getProfile()),
                    message.getReplacedIdsList(),
                    message.getJoinEpoch(),
                    message.getEpoch(),
                    message.getAway(),
                    GroupValueCodec.readOwned(message.getAssignedList()),
                    GroupValueCodec.readOwned(message.getRevokingList()),
                    GroupValueCodec.read(message.getAwaitedList()),
                    GroupValueCodec.read(message.getReleasedList()),
                    message.hasClassic() ? ClassicCodec.read(message.getClassic()) : null);
            put(group.withMembersAndOffsets(group.members().plus(member.id(), member), group.offsets()));
        }

        private void offset(Group group, StoredOffset message) {
            put(group.withMembersAndOffsets(
                    group.members(),
                    group.offsets().plus(GroupValueCodec.partition(message), GroupValueCodec.read(message))));
        }

        private void pending(String name, StoredPendingOffsets message) throws GroupFormatException {
            if (message.getOffsetsCount() == 0) {
                throw new GroupFormatException("a row of pending offsets is empty");
            }
            List<Pending> offsets = message.getOffsetsList().stream()
                    .map(stored -> new Pending(
                            new TransactionKey(stored.getProducerId(), stored.getTransactionNumber()),
                            GroupValueCodec.read(stored.getOffset())))
                    .toList();
            PartitionKey partition =
                    GroupValueCodec.partition(message.getOffsets(0).getOffset());
            state = state.with(state.pending().with(new Target(name, partition), offsets));
        }

        private void put(Group group) {
            state = state.with(group);
        }
    }
}
