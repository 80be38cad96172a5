package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateRows.Row;
import dev.balsa.broker.replication.store.StateStore.Family;
import java.util.Arrays;
import java.util.List;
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
    public List<Row> range(Family requested, byte[] from, byte[] to, int limit) {
        return requested != family
                ? List.of()
                : rows.subMap(from, to).entrySet().stream()
                        .limit(limit)
                        .map(row -> new Row(row.getKey(), row.getValue()))
                        .toList();
    }
}
