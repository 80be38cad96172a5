package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.error.FailureException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The immutable state of one partition of the transactions topic.
 *
 * @param ids by name
 * @param sizeBytes an estimate of the heap that they retain
 */
public record TransactionsState(TreePMap<String, TransactionalId> ids, long sizeBytes) {
    static final TransactionsState EMPTY = new TransactionsState(TreePMap.empty(), 0);

    public @Nullable TransactionalId find(String name) {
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
        TransactionalId before = find(record.name());
        long othersBytes = sizeBytes - (before == null ? 0 : before.sizeBytes());
        return switch (record) {
            case TransactionRecord.Stored(TransactionalId id) ->
                new TransactionsState(ids.plus(id.name(), id), othersBytes + id.sizeBytes());
            case TransactionRecord.Removed(String name) -> new TransactionsState(ids.minus(name), othersBytes);
        };
    }
}
