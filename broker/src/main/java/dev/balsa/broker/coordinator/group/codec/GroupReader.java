package dev.balsa.broker.coordinator.group.codec;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Target;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.store.RowCursor;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateRows.Row;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.proto.internal.v1.StoredGroup;
import dev.balsa.proto.internal.v1.StoredGroupCounters;
import dev.balsa.proto.internal.v1.StoredMember;
import dev.balsa.proto.internal.v1.StoredOffset;
import dev.balsa.proto.internal.v1.StoredPendingOffsets;
import dev.balsa.proto.internal.v1.StoredRebalance;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/** Reads groups from their {@link GroupRows}, one group at a time. Blocking, and throws if a row is malformed. */
public final class GroupReader {
    private final StateRows rows;
    private final byte[] prefix;

    /** @param prefix precedes every key */
    public GroupReader(StateRows rows, byte[] prefix) {
        this.rows = rows;
        this.prefix = prefix;
    }

    /** Reads the whole state. Passes each group to the loader, which decides whether it stays in the heap. */
    public GroupsState readAll(CachedTable.Loader<Group> groups) throws IOException {
        RowCursor members = cursor(new byte[] {GroupRows.MEMBERS});
        RowCursor offsets = cursor(new byte[] {GroupRows.OFFSETS});
        RowCursor all = cursor(new byte[] {GroupRows.GROUPS});
        // The three tables have the same order of groups.
        for (Row row = all.next(); row != null; row = all.next()) {
            Group group = group(name(row), row.value(), members, offsets);
            groups.add(group.name(), group, usedAtMs(group));
        }
        if (members.peek() != null || offsets.peek() != null) {
            throw unreadable("a member or offset row refers to a missing group");
        }
        byte[] value = rows.get(Family.META, StateKeys.concat(prefix, new byte[] {GroupRows.COUNTERS}));
        StoredGroupCounters counters = StoredGroupCounters.parseFrom(value == null ? new byte[0] : value);
        return new GroupsState(
                groups.build(),
                pending(),
                counters.getEpochFloor(),
                counters.getLastTimeMs(),
                new MetadataVersion(counters.getFencedDirectories(), counters.getMetadataVersion()));
    }

    /** Reads an evicted group. */
    public @Nullable Group read(String name) throws IOException {
        byte[] value = rows.get(Family.META, key(GroupRows.GROUPS, name));
        return value == null
                ? null
                : group(
                        name,
                        value,
                        new RowCursor(rows, Family.META, key(GroupRows.MEMBERS, name)),
                        new RowCursor(rows, Family.META, key(GroupRows.OFFSETS, name)));
    }

    /** Reads an evicted group, which has no members, as if it had no offsets either. */
    public @Nullable Group readWithoutOffsets(String name) throws IOException {
        byte[] value = rows.get(Family.META, key(GroupRows.GROUPS, name));
        try {
            return value == null ? null : group(name, StoredGroup.parseFrom(value));
        } catch (GroupFormatException e) {
            throw unreadable(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the first names after this one. Keys are ordered by the length of the name, so each length is read. */
    public List<String> namesAfter(String after, int limit) throws IOException {
        SortedSet<String> names = new TreeSet<>(CachedTable.NAME_ORDER);
        byte[] table = StateKeys.concat(prefix, new byte[] {GroupRows.GROUPS});
        byte[] end = StateKeys.after(table);
        for (List<Row> first = rows.range(Family.META, table, end, 1); !first.isEmpty(); ) {
            byte[] ofLength = Arrays.copyOf(first.getFirst().key(), table.length + Short.BYTES);
            byte[] from = StateKeys.next(StateKeys.concat(ofLength, after.getBytes(StandardCharsets.UTF_8)));
            rows.range(Family.META, from, StateKeys.after(ofLength), limit).forEach(row -> names.add(name(row)));
            first = rows.range(Family.META, StateKeys.after(ofLength), end, 1);
        }
        return names.stream().limit(limit).toList();
    }

    private static long usedAtMs(Group group) {
        long latestMs = group.emptySinceMs();
        for (Map.Entry<PartitionKey, CommittedOffset> entry : group.offsets().entrySet()) {
            latestMs = Math.max(latestMs, entry.getValue().committedAtMs());
        }
        return latestMs;
    }

    /** Consumes the group's rows from the cursors. */
    private Group group(String name, byte[] value, RowCursor memberRows, RowCursor offsetRows) throws IOException {
        TreePMap<String, Member> members = TreePMap.empty();
        for (Row row = next(memberRows, name); row != null; row = next(memberRows, name)) {
            Member member = member(StoredMember.parseFrom(row.value()));
            members = members.plus(member.id(), member);
        }
        TreePMap<PartitionKey, CommittedOffset> offsets = TreePMap.empty();
        for (Row row = next(offsetRows, name); row != null; row = next(offsetRows, name)) {
            StoredOffset message = StoredOffset.parseFrom(row.value());
            offsets = offsets.plus(GroupValueCodec.partition(message), GroupValueCodec.read(message));
        }
        try {
            return group(name, StoredGroup.parseFrom(value)).withMembersAndOffsets(members, offsets);
        } catch (GroupFormatException e) {
            throw unreadable(String.valueOf(e.getMessage()));
        }
    }

    private @Nullable Row next(RowCursor cursor, String group) throws IOException {
        Row row = cursor.peek();
        return row != null && name(row).equals(group) ? cursor.next() : null;
    }

    private static Group group(String name, StoredGroup message) throws GroupFormatException {
        List<Rebalance> history = new ArrayList<>();
        for (StoredRebalance rebalance : message.getHistoryList()) {
            history.add(GroupValueCodec.read(rebalance));
        }
        return new Group(
                name,
                message.getEpoch(),
                message.getAssignor(),
                GroupValueCodec.readTopics(message.getTopicsList()),
                TreePMap.empty(),
                TreePMap.empty(),
                history,
                message.getEmptySinceMs(),
                message.hasClassic() ? ClassicCodec.read(message.getClassic()) : null,
                /* metadataChars= */ 0,
                GroupValueCodec.read(message.getClaim()));
    }

    private static Member member(StoredMember message) {
        return new Member(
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
    }

    private PendingOffsets pending() throws IOException {
        PendingOffsets pending = PendingOffsets.EMPTY;
        RowCursor cursor = cursor(new byte[] {GroupRows.PENDING});
        for (Row row = cursor.next(); row != null; row = cursor.next()) {
            StoredPendingOffsets message = StoredPendingOffsets.parseFrom(row.value());
            if (message.getOffsetsCount() == 0) {
                throw unreadable("a row of pending offsets is empty");
            }
            List<Pending> offsets = message.getOffsetsList().stream()
                    .map(stored -> new Pending(
                            new TransactionKey(stored.getProducerId(), stored.getTransactionNumber()),
                            GroupValueCodec.read(stored.getOffset())))
                    .toList();
            pending = pending.with(
                    new Target(
                            name(row),
                            GroupValueCodec.partition(message.getOffsets(0).getOffset())),
                    offsets);
        }
        return pending;
    }

    private RowCursor cursor(byte[] table) {
        return new RowCursor(rows, Family.META, StateKeys.concat(prefix, table));
    }

    private byte[] key(byte table, String group) {
        return StateKeys.concat(prefix, GroupRows.key(table, group, new byte[0]));
    }

    private String name(Row row) {
        return name(prefix, row);
    }

    static String name(byte[] prefix, Row row) {
        int length = Short.toUnsignedInt(ByteBuffer.wrap(row.key()).getShort(prefix.length + 1));
        return new String(row.key(), prefix.length + 1 + Short.BYTES, length, StandardCharsets.UTF_8);
    }

    private static IOException unreadable(String cause) {
        return new IOException("the state database holds unreadable consumer groups: " + cause);
    }
}
