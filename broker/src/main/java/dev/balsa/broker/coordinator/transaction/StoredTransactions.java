package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.replication.statemachine.CachedState;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Persists one partition of the transactions topic as one row per transactional id. */
public final class StoredTransactions extends CachedState<TransactionsState, TransactionalId> {
    private static final byte IDS = 2;

    private final byte[] table;

    /** @param cacheBytes the heap for idle ids */
    public StoredTransactions(StateStore store, SnapshotFiles snapshots, RaftGroupId group, long cacheBytes) {
        super(store, snapshots, group, TransactionsState.EMPTY, cacheBytes);
        this.table = idTable(group);
    }

    static byte[] idTable(RaftGroupId group) {
        return StateKeys.table(group, IDS);
    }

    @Override
    protected CachedTable<TransactionalId> table(TransactionsState state) {
        return state.ids();
    }

    @Override
    protected TransactionsState withTable(TransactionsState state, CachedTable<TransactionalId> ids) {
        return new TransactionsState(ids, state.holdings());
    }

    @Override
    protected void diff(TransactionsState before, TransactionsState after, RowWriter rows) {
        for (String name : after.ids().changedSince(before.ids())) {
            TransactionalId id = after.find(name);
            rows.write(key(name), id == null ? null : TransactionCodec.encode(new TransactionRecord.Stored(id)));
        }
    }

    @Override
    protected TransactionsState read(StateRows rows, long index) throws IOException {
        CachedTable.Loader<TransactionalId> ids = loader(TransactionsState.WEIGHER);
        AtomicReference<TransactionHoldings> holdings = new AtomicReference<>(TransactionHoldings.NONE);
        rows.scan(Family.META, table, (_, value) -> {
            TransactionalId id = decode(value);
            ids.add(id.name(), id, id.updatedAtMs());
            holdings.updateAndGet(before -> before.replace(null, id));
        });
        return new TransactionsState(ids.build(), Objects.requireNonNull(holdings.get()));
    }

    @Override
    protected @Nullable TransactionalId readValue(StateRows rows, String name) throws IOException {
        byte[] value = rows.get(Family.META, key(name));
        return value == null ? null : decode(value);
    }

    @Override
    protected List<String> readNames(StateRows rows, String after, int limit) throws IOException {
        return rows.range(Family.META, StateKeys.next(key(after)), StateKeys.after(table), limit).stream()
                .map(row ->
                        new String(row.key(), table.length, row.key().length - table.length, StandardCharsets.UTF_8))
                .toList();
    }

    private byte[] key(String name) {
        return StateKeys.concat(table, name.getBytes(StandardCharsets.UTF_8));
    }

    private static TransactionalId decode(byte[] value) throws IOException {
        if (TransactionCodec.decode(ByteBuffer.wrap(value)) instanceof TransactionRecord.Stored(TransactionalId id)) {
            return id;
        }
        throw new IOException("the state database holds a removal in place of a transactional id");
    }
}
