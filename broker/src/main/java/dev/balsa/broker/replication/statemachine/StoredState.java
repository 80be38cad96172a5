package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.SnapshotSource;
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
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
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

    /** Writes at least the rows in which the two states differ. The stored rows are those of {@code before}. */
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
        long index = appliedIndex(store);
        if (index == 0
                && !store.range(Family.META, prefix, StateKeys.after(prefix), 1).isEmpty()) {
            // A restore was interrupted.
            store.write(clear(new StateBatch()));
        }
        saved = new Checkpoint<>(index, index == 0 ? initial() : read(store, index));
        Checkpoint<SnapshotSource> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > index) {
            LOG.info("{}: restoring the state at index {} from {}", group, snapshot.index(), snapshots.path(group));
            saved = new Checkpoint<>(snapshot.index(), restore(snapshot.state(), snapshot.index()));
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
            saved = next;
        }
    }

    /** Deletes everything stored for a removed replica. */
    public final synchronized void delete() throws IOException {
        StateBatch batch = clear(new StateBatch());
        staged.discard(batch);
        store.write(batch);
        snapshots.delete(group);
    }

    /** The replica has stopped, and its rows may be deleted. */
    void close() {}

    /** The state before the first entry. */
    S initial() throws IOException {
        return empty;
    }

    /** Returns a function that drops saved values from the heap of this state and of its successors, or null. */
    @Nullable
    UnaryOperator<S> eviction(S applied) {
        return null;
    }

    final long snapshotIndex() {
        return snapshots.index(group);
    }

    final synchronized void writeSnapshot() throws IOException {
        // After a restore has failed partway, the rows are not those of the saved state.
        if (saved.index() > snapshotIndex() && appliedIndex(store) == saved.index()) {
            snapshots.write(group, saved.index(), () -> encode(view()));
        }
    }

    /** Returns the rows of the saved state. */
    final synchronized StateStore.View view() throws IOException {
        return store.view(Family.META, prefix);
    }

    final InputStream encode(StateStore.View view) {
        return RowCodec.encode(view, prefix);
    }

    final void stage(SnapshotChunk chunk) throws IOException {
        staged.stage(chunk);
    }

    /** Durably installs the staged snapshot that ends at {@code last}. Idempotent. */
    final synchronized void install(EntryId last) throws IOException {
        if (saved.index() < last.index()) {
            SnapshotSource snapshot = staged.read(last);
            if (snapshot == null) {
                throw new IOException("the log of " + group + " starts after index " + last.index()
                        + ", and neither the state database nor " + snapshots.path(group)
                        + " covers the deleted entries."
                        + " Stop the broker and copy that file from another replica, or empty the data directory so that"
                        + " the broker replicates everything from its peers");
            }
            saved = new Checkpoint<>(last.index(), restore(snapshot, last.index()));
            StateBatch batch = new StateBatch();
            staged.discard(batch);
            store.write(batch);
            store.flush();
        }
        writeSnapshot();
    }

    /**
     * Replaces the rows with those of a snapshot, and returns their state. This variant is atomic, and uses the heap.
     */
    S restore(SnapshotSource snapshot, long index) throws IOException {
        StagedRows rows = new StagedRows(Family.META);
        RowCodec.decode(snapshot, prefix, rows::add);
        requireIndex(rows, index);
        S state = read(rows, index);
        onReplace(saved.state(), state);
        writeChanges(empty, new Checkpoint<>(index, state), clear(new StateBatch()));
        return state;
    }

    final void requireIndex(StateRows snapshot, long index) throws IOException {
        long found = appliedIndex(snapshot);
        if (found != index) {
            throw new IOException("the snapshot of " + group + " is at index " + found + ", not " + index);
        }
    }

    final StateBatch clear(StateBatch batch) {
        return batch.deleteRange(Family.META, prefix, StateKeys.after(prefix));
    }

    private long appliedIndex(StateRows rows) throws IOException {
        byte[] applied = rows.get(Family.META, StateKeys.applied(group));
        return applied == null ? 0 : ByteBuffer.wrap(applied).getLong();
    }

    private void writeChanges(S before, Checkpoint<S> next, StateBatch batch) throws IOException {
        batch.put(Family.META, StateKeys.applied(group), StateKeys.value(next.index()));
        diff(before, next.state(), (key, value) -> {
            if (value == null) {
                batch.delete(Family.META, key);
            } else {
                batch.put(Family.META, key, value);
            }
        });
        write(batch);
    }

    private byte[] localKey(byte kind) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(kind)
                .putLong(group.value())
                .array();
    }
}
