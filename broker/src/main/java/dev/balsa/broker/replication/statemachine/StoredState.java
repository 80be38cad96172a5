package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.StagedSnapshot;
import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the state of one replica as rows under its group's key prefix, and as a {@linkplain SnapshotFiles snapshot
 * file}. A subclass maps the state to rows. Thread-safe; all methods but {@link #checkpoint} may block.
 */
public abstract class StoredState<S> {
    private static final Logger LOG = LoggerFactory.getLogger(StoredState.class);

    // Key prefixes of an incoming snapshot in Family.LOCAL.
    private static final byte STAGED_CHUNKS = 2;
    private static final byte STAGED_COMPLETE = 3;

    /** Receives changed rows. */
    @FunctionalInterface
    protected interface RowWriter {
        /** The key starts with the group's prefix. A null value deletes the row. */
        void write(byte[] key, byte @Nullable [] value);
    }

    private final StateStore store;
    private final SnapshotFiles snapshots;
    private final RaftGroupId group;
    private final S empty;
    private final byte[] prefix;
    private final StagedSnapshot staged;
    private volatile Checkpoint<S> saved;

    protected StoredState(StateStore store, SnapshotFiles snapshots, RaftGroupId group, S empty) {
        this.store = store;
        this.snapshots = snapshots;
        this.group = group;
        this.empty = empty;
        this.prefix = StateKeys.group(group);
        this.staged = new StagedSnapshot(store, Family.LOCAL, localKey(STAGED_CHUNKS), localKey(STAGED_COMPLETE));
        this.saved = new Checkpoint<>(0, empty);
    }

    /** Writes at least the rows in which the two states differ. */
    protected abstract void diff(S before, S after, RowWriter rows);

    /** Decodes the state at {@code index} from its rows in {@link Family#META}. */
    protected abstract S read(StateRows rows, long index) throws IOException;

    /** Called before a snapshot replaces the saved state. */
    protected void onReplace(S before, S after) {}

    /** Writes a checkpoint. A subclass may add rows that must be atomic with it. */
    protected void write(StateBatch batch) throws IOException {
        store.write(batch);
    }

    /** The state that was last loaded, saved or installed. */
    public final Checkpoint<S> checkpoint() {
        return saved;
    }

    /** Loads the state, from the snapshot file if the database has lost it or holds an older one. */
    public final synchronized S load() throws IOException {
        saved = readCheckpoint(store);
        Checkpoint<byte[]> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > saved.index()) {
            LOG.info("{}: restoring the state at index {} from {}", group, snapshot.index(), snapshots.path(group));
            replace(decode(snapshot.state(), snapshot.index()), new StateBatch());
        }
        return saved.state();
    }

    /**
     * Protects the entries after the snapshot file from retention. Call it after {@link #load}, before the group
     * starts.
     *
     * @return the index after which Raft must deliver entries
     */
    public final long attach(PartitionLog log) {
        log.retainFrom(snapshotIndex() + 1);
        // A snapshot copied from another replica can be ahead of the log. The runtime skips entries that it covers.
        return Math.min(saved.index(), log.storedIndex());
    }

    /** Saves a state atomically, without a sync. Does nothing if a newer one has been installed in the meantime. */
    public final synchronized void save(Checkpoint<S> next) throws IOException {
        if (next.index() > saved.index()) {
            writeChanges(saved.state(), next, new StateBatch());
        }
    }

    /** Deletes everything stored for a removed replica. */
    public final synchronized void delete() throws IOException {
        StateBatch batch = new StateBatch().deleteRange(Family.META, prefix, StateKeys.after(prefix));
        staged.discard(batch);
        store.write(batch);
        snapshots.delete(group);
    }

    final long snapshotIndex() {
        return snapshots.index(group);
    }

    final synchronized void writeSnapshot() throws IOException {
        if (saved.index() > snapshotIndex()) {
            snapshots.write(group, saved.index(), encode(saved));
        }
    }

    final void stage(SnapshotChunk chunk) throws IOException {
        staged.stage(chunk);
    }

    /** Durably installs the staged snapshot that ends at {@code last}. Idempotent. */
    final synchronized void install(EntryId last) throws IOException {
        if (saved.index() < last.index()) {
            byte[] snapshot = staged.read(last);
            if (snapshot == null) {
                throw new IOException("the log of " + group + " starts after index " + last.index()
                        + ", and neither the state database nor " + snapshots.path(group)
                        + " covers the deleted entries."
                        + " Stop the broker and copy that file from another replica, or empty the data directory so that"
                        + " the broker replicates everything from its peers");
            }
            StateBatch batch = new StateBatch();
            staged.discard(batch);
            replace(decode(snapshot, last.index()), batch);
            store.flush();
        }
        writeSnapshot();
    }

    final byte[] encode(Checkpoint<S> checkpoint) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(RowCodec.VERSION);
        changes(empty, checkpoint, (key, value) -> {
            if (value != null) {
                out.writeBytes(RowCodec.encode(key, prefix.length, value));
            }
        });
        return out.toByteArray();
    }

    private Checkpoint<S> decode(byte[] snapshot, long index) throws IOException {
        StagedRows rows = new StagedRows(Family.META);
        RowCodec.decode(ByteBuffer.wrap(snapshot), prefix, rows::add);
        Checkpoint<S> decoded = readCheckpoint(rows);
        if (decoded.index() != index) {
            throw new IOException("the snapshot of " + group + " is at index " + decoded.index() + ", not " + index);
        }
        return decoded;
    }

    private Checkpoint<S> readCheckpoint(StateRows rows) throws IOException {
        byte[] applied = rows.get(Family.META, StateKeys.applied(group));
        long index = applied == null ? 0 : ByteBuffer.wrap(applied).getLong();
        return new Checkpoint<>(index, index == 0 ? empty : read(rows, index));
    }

    private void replace(Checkpoint<S> next, StateBatch batch) throws IOException {
        onReplace(saved.state(), next.state());
        writeChanges(empty, next, batch.deleteRange(Family.META, prefix, StateKeys.after(prefix)));
    }

    private void writeChanges(S before, Checkpoint<S> next, StateBatch batch) throws IOException {
        changes(before, next, (key, value) -> {
            if (value == null) {
                batch.delete(Family.META, key);
            } else {
                batch.put(Family.META, key, value);
            }
        });
        write(batch);
        saved = next;
    }

    private void changes(S before, Checkpoint<S> after, RowWriter rows) {
        rows.write(StateKeys.applied(group), StateKeys.value(after.index()));
        diff(before, after.state(), rows);
    }

    private byte[] localKey(byte kind) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(kind)
                .putLong(group.value())
                .array();
    }
}
