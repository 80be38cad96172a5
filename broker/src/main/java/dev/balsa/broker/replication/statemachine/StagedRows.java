package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rows of one group's snapshot, before they replace the stored state. */
final class StagedRows implements StateRows {
    private final Family family;
    private final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    StagedRows(Family family) {
        this.family = family;
    }

    void add(byte[] key, byte[] value) {
        rows.put(key, value);
    }

    @Override
    public byte @Nullable [] get(Family requested, byte[] key) {
        return requested == family ? rows.get(key) : null;
    }

    @Override
    public void scan(Family requested, byte[] prefix, Visitor visitor) throws IOException {
        if (requested == family) {
            for (Map.Entry<byte[], byte[]> row :
                    rows.subMap(prefix, StateKeys.after(prefix)).entrySet()) {
                visitor.visit(row.getKey(), row.getValue());
            }
        }
    }
}
