package dev.balsa.broker.coordinator.group.codec;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupClaim;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.replication.statemachine.MapDiff;
import dev.balsa.proto.internal.v1.StoredGroup;
import dev.balsa.proto.internal.v1.StoredGroupCounters;
import dev.balsa.proto.internal.v1.StoredMember;
import dev.balsa.proto.internal.v1.StoredPendingOffsets;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Maps group state to key-value rows. A key consists of the table, the length-prefixed group name, and a member id or a
 * topic id and partition. A group's rows are therefore contiguous within each table.
 */
public final class GroupRows {
    // Table 1 is reserved for the applied index.
    static final byte COUNTERS = 2;
    static final byte GROUPS = 3;
    static final byte MEMBERS = 4;
    static final byte OFFSETS = 5;
    static final byte PENDING = 6;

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
        for (String name : after.groups().changedSince(before.groups())) {
            Group saved = before.group(name);
            Group older = saved == null ? GroupsState.EMPTY.groupOrNew(name, 0) : saved;
            Group newer = after.groupOrNew(name, 0);
            // An offset commit leaves the group's own row, with its rebalance history, unchanged.
            if (saved == null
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

    static byte[] key(byte table, String group, byte[] rest) {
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
        if (!group.claim().equals(GroupClaim.NONE)) {
            message.setClaim(GroupValueCodec.write(group.claim()));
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
}
