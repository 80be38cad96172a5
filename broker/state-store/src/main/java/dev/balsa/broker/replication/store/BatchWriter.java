package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;

/** Writes any number of rows in batches of a bounded size. The whole is not atomic. Not thread-safe. */
public final class BatchWriter {
    private static final int BATCH_BYTES = 256 << 10;

    private final StateStore store;
    private StateBatch batch = new StateBatch();
    private int bytes;

    public BatchWriter(StateStore store) {
        this.store = store;
    }

    public void put(Family family, byte[] key, byte[] value) throws IOException {
        if (bytes >= BATCH_BYTES) {
            store.write(batch);
            batch = new StateBatch();
            bytes = 0;
        }
        batch.put(family, key, value);
        bytes += key.length + value.length;
    }

    /** The changes that are not written yet. The caller may add to them, and writes the last batch itself. */
    public StateBatch batch() {
        return batch;
    }
}
