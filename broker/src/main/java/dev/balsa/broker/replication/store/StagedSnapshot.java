package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Stores an incoming snapshot next to the current state until it is installed: one row per chunk, and a marker row with
 * the snapshot id once it is complete.
 */
public final class StagedSnapshot {
    private final StateStore store;
    private final Family family;
    private final byte[] chunkPrefix;
    private final byte[] markerKey;

    /**
     * @param chunkPrefix precedes the position in chunk keys
     * @param markerKey the key of the completion marker
     */
    public StagedSnapshot(StateStore store, Family family, byte[] chunkPrefix, byte[] markerKey) {
        this.store = store;
        this.family = family;
        this.chunkPrefix = chunkPrefix;
        this.markerKey = markerKey;
    }

    /** Stores a chunk; position 0 discards earlier ones. The last chunk makes the snapshot durable. */
    public void stage(SnapshotChunk chunk) throws IOException {
        StateBatch batch = new StateBatch();
        if (chunk.position() == 0) {
            discard(batch);
        }
        batch.put(family, key(chunk.position()), chunk.bytes());
        if (chunk.isLast()) {
            batch.put(family, markerKey, StateKeys.value(chunk.metadata().id()));
        }
        store.write(batch);
        if (chunk.isLast()) {
            store.flush();
        }
    }

    /**
     * @return the snapshot, or null if it is absent or incomplete
     * @throws IOException if it is marked complete but a chunk is missing
     */
    public byte @Nullable [] read(EntryId snapshotId) throws IOException {
        byte[] stagedFor = store.get(family, markerKey);
        if (stagedFor == null || !Arrays.equals(stagedFor, StateKeys.value(snapshotId))) {
            return null;
        }
        ByteArrayOutputStream state = new ByteArrayOutputStream();
        store.scan(family, chunkPrefix, (key, chunk) -> {
            if (ByteBuffer.wrap(key).getLong(chunkPrefix.length) != state.size()) {
                throw new IOException(
                        "a chunk of the staged snapshot is missing; move this broker's data directory away and "
                                + "start with an empty one");
            }
            state.writeBytes(chunk);
        });
        return state.toByteArray();
    }

    public void discard(StateBatch batch) {
        batch.deleteRange(family, chunkPrefix, StateKeys.after(chunkPrefix));
        batch.delete(family, markerKey);
    }

    private byte[] key(long position) {
        return ByteBuffer.allocate(chunkPrefix.length + Long.BYTES)
                .put(chunkPrefix)
                .putLong(position)
                .array();
    }
}
