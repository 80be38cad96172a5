package dev.balsa.broker.partition.state;

import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lists all producers of a partition that have an open transaction, and a bounded number of the others. It is created
 * on the event loop from the rows in the heap, and then completed from the store on another thread.
 */
public final class ProducerListing {
    /** Bounds the work where most saved rows have expired and await their removal. */
    private static final int MAX_PAGES = 32;

    /**
     * @param open oldest first
     * @param states by producer id, also of the producers in {@code open}
     * @param isTruncated whether there may be further producers
     */
    public record Listed(List<OpenTransaction> open, Map<Long, ProducerState> states, boolean isTruncated) {}

    private final List<OpenTransaction> open;
    private final Map<Long, ProducerState> states = new LinkedHashMap<>();
    private final boolean hasEvicted;
    private final long cutoffMs;
    private int room;
    private boolean isTruncated;

    /** @param cutoffMs a producer that last wrote before this time has expired, unless its transaction is open */
    ProducerListing(ProducerRows rows, CommittedTransactions transactions, long cutoffMs, int maxIdle) {
        this.open = transactions.open();
        this.hasEvicted = rows.hasEvicted();
        this.cutoffMs = cutoffMs;
        this.room = maxIdle;
        addOpen(rows::findResident);
        for (Iterator<ProducerRow> resident = rows.newestFirst(); !isTruncated && resident.hasNext(); ) {
            addIdle(resident.next());
        }
    }

    /** Whether {@link #complete} may block. */
    public boolean needsStore() {
        return hasEvicted;
    }

    public Listed complete(PartitionStateStore store, RaftGroupId group) throws IOException {
        if (hasEvicted) {
            addOpen(key -> store.find(group, key));
            addSaved(store, group);
        }
        return result();
    }

    /** Complete only if the store is not needed. */
    public Listed result() {
        return new Listed(open, states, isTruncated);
    }

    private void addSaved(PartitionStateStore store, RaftGroupId group) throws IOException {
        ProducerRow last = null;
        for (int pages = 0; pages < MAX_PAGES && !isTruncated; pages++) {
            List<ProducerRow> page = store.rows(group, last);
            page.forEach(this::addIdle);
            // The rows of transactions follow those of all producers.
            if (page.isEmpty() || page.getLast() instanceof TransactionState) {
                return;
            }
            last = page.getLast();
        }
        isTruncated = true;
    }

    private void addOpen(LongFunction<@Nullable ProducerRow> rows) {
        for (OpenTransaction transaction : open) {
            long id = transaction.producerId();
            if (!states.containsKey(id) && rows.apply(id) instanceof ProducerState state) {
                states.put(id, state);
            }
        }
    }

    private void addIdle(ProducerRow row) {
        if (row instanceof ProducerState state
                && state.appendTimeMs() >= cutoffMs
                && !states.containsKey(state.producerId())) {
            if (room == 0) {
                isTruncated = true;
            } else {
                room--;
                states.put(state.producerId(), state);
            }
        }
    }
}
