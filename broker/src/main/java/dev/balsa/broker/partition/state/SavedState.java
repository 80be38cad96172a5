package dev.balsa.broker.partition.state;

import java.util.List;
import java.util.stream.Stream;

/**
 * The rows of all sections of a {@link PartitionState}, or the changes to them. Immutable.
 *
 * @param appliedIndex the last entry that the rows reflect, or 0
 * @param evictedRows the number of further producer rows, which only the store has. Open transactions are never among
 *     them.
 */
public record SavedState(long appliedIndex, List<StateRow> rows, long evictedRows) {
    public static final SavedState NONE = new SavedState(0, List.of());

    public SavedState {
        rows = List.copyOf(rows);
    }

    public SavedState(long appliedIndex, List<StateRow> rows) {
        this(appliedIndex, rows, 0);
    }

    /** Returns the rows of one table, without removals. */
    public Stream<StateRow> table(int tag) {
        return rows.stream().filter(row -> row.tag() == tag && !row.isRemoval());
    }
}
