package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.codec.GroupFormatException;
import dev.balsa.broker.coordinator.group.codec.GroupRows;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.statemachine.StoredState;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Persists the consumer groups of one coordinator partition as {@link GroupRows}. */
public final class StoredGroups extends StoredState<GroupsState> {
    private final byte[] prefix;
    private final byte[] appliedKey;

    public StoredGroups(StateStore store, SnapshotFiles snapshots, RaftGroupId group) {
        super(store, snapshots, group, GroupsState.EMPTY);
        this.prefix = StateKeys.group(group);
        this.appliedKey = StateKeys.applied(group);
    }

    @Override
    protected void diff(GroupsState before, GroupsState after, RowWriter rows) {
        GroupRows.diff(before, after, row -> {
            byte[] suffix = GroupRows.key(row);
            byte[] key = ByteBuffer.allocate(prefix.length + suffix.length)
                    .put(prefix)
                    .put(suffix)
                    .array();
            rows.write(key, GroupRows.value(row, after));
        });
    }

    @Override
    protected GroupsState read(StateRows rows, long index) throws IOException {
        GroupRows.Reader reader = new GroupRows.Reader();
        rows.scan(Family.META, prefix, (key, value) -> {
            try {
                if (!Arrays.equals(key, appliedKey)) {
                    reader.add(Arrays.copyOfRange(key, prefix.length, key.length), value);
                }
            } catch (GroupFormatException e) {
                throw new IOException("the state database holds unreadable consumer groups: " + e.getMessage(), e);
            }
        });
        return reader.state();
    }
}
