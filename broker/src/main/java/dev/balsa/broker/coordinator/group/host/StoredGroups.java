package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.codec.GroupReader;
import dev.balsa.broker.coordinator.group.codec.GroupRows;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.replication.statemachine.CachedState;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Persists the consumer groups of one coordinator partition as {@link GroupRows}. */
public final class StoredGroups extends CachedState<GroupsState, Group> {
    private final byte[] prefix;

    /** @param cacheBytes the heap for groups without members */
    public StoredGroups(StateStore store, SnapshotFiles snapshots, RaftGroupId group, long cacheBytes) {
        super(store, snapshots, group, GroupsState.EMPTY, cacheBytes);
        this.prefix = StateKeys.group(group);
    }

    @Override
    protected CachedTable<Group> table(GroupsState state) {
        return state.groups();
    }

    @Override
    protected GroupsState withTable(GroupsState state, CachedTable<Group> groups) {
        return state.with(groups);
    }

    @Override
    protected void diff(GroupsState before, GroupsState after, RowWriter rows) {
        GroupRows.diff(
                before,
                after,
                row -> rows.write(StateKeys.concat(prefix, GroupRows.key(row)), GroupRows.value(row, after)));
    }

    @Override
    protected GroupsState read(StateRows rows, long index) throws IOException {
        return new GroupReader(rows, prefix).readAll(loader(GroupsState.WEIGHER));
    }

    @Override
    protected @Nullable Group readValue(StateRows rows, String name) throws IOException {
        return new GroupReader(rows, prefix).read(name);
    }

    @Override
    protected @Nullable Group readSummary(StateRows rows, String name) throws IOException {
        return new GroupReader(rows, prefix).readWithoutOffsets(name);
    }

    @Override
    protected List<String> readNames(StateRows rows, String after, int limit) throws IOException {
        return new GroupReader(rows, prefix).namesAfter(after, limit);
    }
}
