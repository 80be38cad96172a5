package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.replication.statemachine.MapDiff;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.statemachine.StoredState;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Persists one partition of the transactions topic as one row per transactional id. */
public final class StoredTransactions extends StoredState<TransactionsState> {
    private static final byte IDS = 2;

    private final byte[] table;

    public StoredTransactions(StateStore store, SnapshotFiles snapshots, RaftGroupId group) {
        super(store, snapshots, group, TransactionsState.EMPTY);
        this.table = StateKeys.table(group, IDS);
    }

    @Override
    protected void diff(TransactionsState before, TransactionsState after, RowWriter rows) {
        for (String name : MapDiff.changedKeys(before.ids(), after.ids())) {
            byte[] suffix = name.getBytes(StandardCharsets.UTF_8);
            byte[] key = ByteBuffer.allocate(table.length + suffix.length)
                    .put(table)
                    .put(suffix)
                    .array();
            TransactionalId id = after.find(name);
            rows.write(key, id == null ? null : TransactionCodec.encode(new TransactionRecord.Stored(id)));
        }
    }

    @Override
    protected TransactionsState read(StateRows rows, long index) throws IOException {
        List<TransactionRecord> records = new ArrayList<>();
        rows.scan(
                StateStore.Family.META,
                table,
                (_, value) -> records.add(TransactionCodec.decode(ByteBuffer.wrap(value))));
        return TransactionsState.EMPTY.apply(records);
    }
}
