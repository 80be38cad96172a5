package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Read access to the rows of the state store, of a view of it, or of a staged snapshot. */
public interface StateRows {
    @FunctionalInterface
    interface Visitor {
        void visit(byte[] key, byte[] value) throws IOException;
    }

    record Row(byte[] key, byte[] value) {}

    byte @Nullable [] get(Family family, byte[] key) throws IOException;

    /**
     * Returns the first rows of a key range, in byte order.
     *
     * @param to exclusive
     */
    List<Row> range(Family family, byte[] from, byte[] to, int limit) throws IOException;

    /** Visits the rows with this key prefix in byte order. Concurrent writes may or may not be seen. */
    default void scan(Family family, byte[] prefix, Visitor visitor) throws IOException {
        RowCursor cursor = new RowCursor(this, family, prefix);
        for (Row row = cursor.next(); row != null; row = cursor.next()) {
            visitor.visit(row.key(), row.value());
        }
    }
}
