package dev.balsa.broker.replication.time;

import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster's time in the state store, so that a node notices if it starts with a very different one. The value
 * is a lower bound, so losing an update in a crash only delays expiry. Blocking; thread-safe.
 */
public final class SavedTime {
    private static final Logger LOG = LoggerFactory.getLogger(SavedTime.class);
    private static final byte[] KEY = {'T'};
    private static final long WRITE_INTERVAL_MS = 30_000;
    private static final long FLUSH_INTERVAL_MS = 600_000;

    private final StateStore store;
    private long writtenMs;
    private long flushedMs;

    public SavedTime(StateStore store) {
        this.store = store;
    }

    /** Returns milliseconds since the Unix epoch, if a time was saved. */
    public OptionalLong load() throws IOException {
        byte[] value = store.get(StateStore.Family.LOCAL, KEY);
        return value == null
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(value).getLong());
    }

    /** Saves the time if the saved one is old. */
    public synchronized void refresh(ClusterTime time) {
        if (Math.abs(time.reachedMs() - writtenMs) >= WRITE_INTERVAL_MS) {
            save(time);
        }
    }

    /** Saves the time, unless it is unknown. */
    public synchronized void save(ClusterTime time) {
        if (time.reachedMs() <= 0) {
            return;
        }
        writtenMs = time.reachedMs();
        try {
            store.write(new StateBatch().put(StateStore.Family.LOCAL, KEY, StateKeys.value(writtenMs)));
            if (Math.abs(writtenMs - flushedMs) >= FLUSH_INTERVAL_MS) {
                store.flush();
                flushedMs = writtenMs;
            }
        } catch (IOException e) {
            // The disk monitor reports a full or failed store.
            LOG.debug("Failed to save the time; retrying later", e);
        }
    }
}
