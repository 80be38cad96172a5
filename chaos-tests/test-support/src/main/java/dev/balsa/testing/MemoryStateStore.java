package dev.balsa.testing;

import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateBatch.Change;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows.Row;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory state store for tests and simulation. Retains every batch, so it can simulate losing the newest ones in
 * a crash.
 */
public final class MemoryStateStore implements StateStore, StateStore.View {
    private final List<StateBatch> batches = new ArrayList<>();
    private final Map<Family, NavigableMap<byte[], byte[]>> families = new EnumMap<>(Family.class);
    private int flushed;
    private boolean failing;

    public MemoryStateStore() {
        for (Family family : Family.values()) {
            families.put(family, new TreeMap<>(Arrays::compareUnsigned));
        }
    }

    /** Returns the store as it would be after a crash that loses the last {@code lost} unflushed batches. */
    public synchronized MemoryStateStore crashed(int lost) {
        MemoryStateStore survivor = new MemoryStateStore();
        int kept = Math.max(flushed, batches.size() - lost);
        batches.subList(0, kept).forEach(survivor::apply);
        survivor.flushed = kept;
        return survivor;
    }

    public synchronized void failWrites() {
        failing = true;
    }

    /** Returns the number of batches written. */
    public synchronized int writes() {
        return batches.size();
    }

    @Override
    public synchronized byte @Nullable [] get(Family family, byte[] key) {
        return rows(family).get(key);
    }

    @Override
    public synchronized List<Row> range(Family family, byte[] from, byte[] to, int limit) {
        return rows(family).subMap(from, to).entrySet().stream()
                .limit(limit)
                .map(row -> new Row(row.getKey(), row.getValue()))
                .toList();
    }

    @Override
    public synchronized View view(Family family, byte[] prefix) {
        MemoryStateStore copy = new MemoryStateStore();
        copy.rows(family).putAll(rows(family).subMap(prefix, StateKeys.after(prefix)));
        return copy;
    }

    @Override
    public synchronized void write(StateBatch batch) throws IOException {
        if (failing) {
            throw new IOException("injected write failure");
        }
        apply(batch);
    }

    private void apply(StateBatch batch) {
        batches.add(batch);
        for (Change change : batch.changes()) {
            switch (change) {
                case Change.Put put -> rows(put.family()).put(put.key(), put.value());
                case Change.Delete delete -> rows(delete.family()).remove(delete.key());
                case Change.DeleteRange delete ->
                    rows(delete.family()).subMap(delete.from(), delete.to()).clear();
            }
        }
    }

    @Override
    public synchronized void flush() {
        flushed = batches.size();
    }

    @Override
    public @Nullable String failure() {
        return null;
    }

    @Override
    public void close() {
        flush();
    }

    private NavigableMap<byte[], byte[]> rows(Family family) {
        return Objects.requireNonNull(families.get(family));
    }
}
