package dev.balsa.broker.replication.store;

import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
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

    /** Returns the snapshot, or null if it is absent or incomplete. Reading fails if a chunk is missing. */
    public @Nullable SnapshotSource read(EntryId snapshotId) throws IOException {
        byte[] stagedFor = store.get(family, markerKey);
        return Arrays.equals(stagedFor, StateKeys.value(snapshotId)) ? Chunks::new : null;
    }

    private final class Chunks extends PieceStream {
        private byte[] from = chunkPrefix;
        private long position;

        @Override
        protected byte @Nullable [] nextPiece() throws IOException {
            List<StateRows.Row> rows = store.range(family, from, StateKeys.after(chunkPrefix), 1);
            if (rows.isEmpty()) {
                return null;
            }
            StateRows.Row chunk = rows.getFirst();
            if (!Arrays.equals(chunk.key(), key(position))) {
                throw new IOException(
                        "a chunk of the staged snapshot is missing; move this broker's data directory away and "
                                + "start with an empty one");
            }
            from = StateKeys.next(chunk.key());
            position += chunk.value().length;
            return chunk.value();
        }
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
