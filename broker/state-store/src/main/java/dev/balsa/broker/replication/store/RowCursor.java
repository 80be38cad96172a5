package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateRows.Row;
import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Reads the rows with a key prefix in byte order, and holds one page of them in memory. Not thread-safe. */
public final class RowCursor {
    private static final int PAGE_ROWS = 256;

    private final StateRows rows;
    private final Family family;
    private final byte[] end;
    private final ArrayDeque<Row> page = new ArrayDeque<>();
    /** Null after the last page. */
    private byte @Nullable [] from;

    public RowCursor(StateRows rows, Family family, byte[] prefix) {
        this.rows = rows;
        this.family = family;
        this.from = prefix;
        this.end = StateKeys.after(prefix);
    }

    /** Returns the next row without consuming it, or null at the end. */
    public @Nullable Row peek() throws IOException {
        if (page.isEmpty() && from != null) {
            page.addAll(rows.range(family, from, end, PAGE_ROWS));
            from = page.size() < PAGE_ROWS
                    ? null
                    : StateKeys.next(page.getLast().key());
        }
        return page.peek();
    }

    /** Returns the next row, or null at the end. */
    public @Nullable Row next() throws IOException {
        return peek() == null ? null : page.remove();
    }
}
