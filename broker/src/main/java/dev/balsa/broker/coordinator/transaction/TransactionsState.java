package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.replication.statemachine.CachedTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of one partition of the transactions topic.
 *
 * @param ids by name; those with an open transaction or a pending marker are always in the heap
 * @param holdings derived from the ids
 */
public record TransactionsState(CachedTable<TransactionalId> ids, TransactionHoldings holdings) {
    static final CachedTable.Weigher<TransactionalId> WEIGHER = new CachedTable.Weigher<>() {
        @Override
        public long sizeBytes(TransactionalId id) {
            return id.sizeBytes();
        }

        @Override
        public boolean isIdle(TransactionalId id) {
            return id.isIdle();
        }
    };
    static final TransactionsState EMPTY = new TransactionsState(CachedTable.empty(WEIGHER), TransactionHoldings.NONE);

    @Nullable
    TransactionalId find(String name) {
        return ids.get(name);
    }

    /** @throws FailureException {@code UNKNOWN_TRANSACTIONAL_ID} */
    public TransactionalId existing(String name) throws FailureException {
        TransactionalId id = find(name);
        if (id == null) {
            throw TransactionErrors.unknownId(name);
        }
        return id;
    }

    TransactionsState apply(List<TransactionRecord> records) {
        TransactionsState state = this;
        for (TransactionRecord record : records) {
            state = state.apply(record);
        }
        return state;
    }

    TransactionsState apply(TransactionRecord record) {
        TransactionalId after = record instanceof TransactionRecord.Stored(TransactionalId id) ? id : null;
        return new TransactionsState(ids.with(record.name(), after), holdings.replace(find(record.name()), after));
    }
}
