package dev.balsa.broker.partition.state;

import dev.balsa.broker.partition.state.PartitionSnapshotCodec.Cursor;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.statemachine.LazySnapshotReader;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.BatchWriter;
import dev.balsa.broker.replication.store.RowCursor;
import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.broker.replication.store.StagedSnapshot;
import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores the rows and the applied index of each partition in the state database, and copies them to its snapshot file
 * on request. An incoming snapshot is kept in a {@link StagedSnapshot} until it is installed.
 */
public final class StoredPartitionStates implements PartitionStateStore {
    private static final byte ROWS = 2;
    private static final byte STAGED = 3;
    private static final byte STAGED_FOR = 4;

    /** Most partitions have fewer rows, and then never read the store on their event loop. */
    private static final int LOADED_ROWS = 16;

    private static final int PAGE_ROWS = 256;

    private static final long FULL_RETRY_MS = 500;

    private final StateStore store;
    private final Executor writer;
    private final Consumer<String> failed;

    private final SnapshotFiles snapshots;

    /** The applied index of the last installed snapshot, by Raft group. */
    private final Map<RaftGroupId, Long> replaced = new ConcurrentHashMap<>();

    private final Set<RaftGroupId> snapshotsDue = new ConcurrentSkipListSet<>();
    private final AtomicBoolean isSnapshotting = new AtomicBoolean();

    /**
     * @param writer runs tasks serially; at most one save per Raft group is queued
     * @param failed receives the reason if a write fails
     */
    public StoredPartitionStates(StateStore store, SnapshotFiles snapshots, Executor writer, Consumer<String> failed) {
        this.snapshots = snapshots;
        this.store = store;
        this.writer = writer;
        this.failed = failed;
    }

    @Override
    public SavedState load(RaftGroupId group) throws IOException {
        Checkpoint<SnapshotSource> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > appliedIndex(group)) {
            restore(group, snapshot.state());
        }
        return read(group);
    }

    /** Returns -1 if the Raft group has no complete state. */
    private long appliedIndex(RaftGroupId group) throws IOException {
        byte[] applied = store.get(Family.PRODUCERS, StateKeys.applied(group));
        return applied == null ? -1 : ByteBuffer.wrap(applied).getLong();
    }

    private SavedState read(RaftGroupId group) throws IOException {
        long appliedIndex = appliedIndex(group);
        if (appliedIndex < 0) {
            return SavedState.NONE;
        }
        List<StateRow> loaded = new ArrayList<>();
        long producers = 0;
        long evicted = 0;
        Cursor rows = cursor(store, StateKeys.table(group, ROWS));
        for (StateRow row = rows.next(); row != null; row = rows.next()) {
            if (row.tag() == ProducerRow.TAG && !isOpenTransaction(group, row) && ++producers > LOADED_ROWS) {
                evicted++;
            } else {
                loaded.add(row);
            }
        }
        return new SavedState(appliedIndex, loaded, evicted);
    }

    @Override
    public @Nullable ProducerRow find(RaftGroupId group, long key) {
        try {
            byte[] value = store.get(Family.PRODUCERS, key(group, ProducerRow.TAG, key));
            return value == null ? null : decode(group, StateRow.of(ProducerRow.TAG, key, value));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public List<ProducerRow> rows(RaftGroupId group, @Nullable ProducerRow last) throws IOException {
        byte[] table = table(group, ProducerRow.TAG);
        byte[] from = last == null ? table : StateKeys.next(key(group, ProducerRow.TAG, last.key()));
        List<ProducerRow> page = new ArrayList<>();
        for (StateRows.Row row : store.range(Family.PRODUCERS, from, StateKeys.after(table), PAGE_ROWS)) {
            page.add(decode(group, parse(row)));
        }
        return page;
    }

    private static byte[] table(RaftGroupId group, int tag) {
        return StateKeys.concat(StateKeys.table(group, ROWS), new byte[] {(byte) tag});
    }

    private static byte[] key(RaftGroupId group, int tag, long key) {
        return StateKeys.concat(table(group, tag), StateKeys.value(key));
    }

    private static StateRow parse(StateRows.Row row) {
        ByteBuffer key = ByteBuffer.wrap(row.key()).position(row.key().length - 1 - Long.BYTES);
        return StateRow.of(key.get(), key.getLong(), row.value());
    }

    private static Cursor cursor(StateRows rows, byte[] prefix) {
        RowCursor cursor = new RowCursor(rows, Family.PRODUCERS, prefix);
        return () -> {
            StateRows.Row row = cursor.next();
            return row == null ? null : parse(row);
        };
    }

    private static ProducerRow decode(RaftGroupId group, StateRow row) throws IOException {
        try {
            return ProducerRow.of(row);
        } catch (IllegalArgumentException e) {
            throw new IOException("the producer state of " + group + " is unreadable: " + e.getMessage(), e);
        }
    }

    private static boolean isOpenTransaction(RaftGroupId group, StateRow row) throws IOException {
        return decode(group, row) instanceof TransactionState state && state.open() != null;
    }

    @Override
    public SnapshotReader openSnapshot(RaftGroupId group, SavedState resident) throws IOException {
        if (resident.evictedRows() == 0) {
            return new LazySnapshotReader(() -> PartitionSnapshotCodec.encode(resident), () -> {});
        }
        StateStore.View view = store.view(Family.PRODUCERS, StateKeys.group(group));
        return new LazySnapshotReader(() -> merge(resident, view, group), view::close);
    }

    /** Encodes the rows in the heap, and then the saved rows of all other producers. */
    private static InputStream merge(SavedState resident, StateRows view, RaftGroupId group) {
        Set<Long> residentKeys =
                resident.table(ProducerRow.TAG).map(StateRow::key).collect(Collectors.toSet());
        Iterator<StateRow> first = resident.rows().iterator();
        Cursor saved = cursor(view, table(group, ProducerRow.TAG));
        return PartitionSnapshotCodec.encode(resident.appliedIndex(), () -> {
            if (first.hasNext()) {
                return first.next();
            }
            // Every open transaction is in the heap. One that is only saved as open has ended and expired since.
            StateRow row = saved.next();
            while (row != null && (residentKeys.contains(row.key()) || isOpenTransaction(group, row))) {
                row = saved.next();
            }
            return row;
        });
    }

    @Override
    public void save(RaftGroupId group, SavedState change, Runnable whenSaved) {
        writer.execute(() -> {
            try {
                write(group, change);
            } catch (IOException e) {
                if (DiskFull.isCauseOf(e)) {
                    // The log still contains the change, so retrying later is safe.
                    CompletableFuture.delayedExecutor(FULL_RETRY_MS, TimeUnit.MILLISECONDS, writer)
                            .execute(() -> save(group, change, whenSaved));
                } else {
                    failed.accept("partition state cannot be written: " + e.getMessage());
                }
                return;
            }
            whenSaved.run();
        });
    }

    private void write(RaftGroupId group, SavedState change) throws IOException {
        if (change.appliedIndex() < replaced.getOrDefault(group, 0L)) {
            // The change predates the installed snapshot.
            return;
        }
        store.write(add(new StateBatch(), group, change));
    }

    private static StateBatch add(StateBatch batch, RaftGroupId group, SavedState change) {
        for (StateRow row : change.rows()) {
            byte[] key = key(group, row.tag(), row.key());
            if (row.isRemoval()) {
                batch.delete(Family.PRODUCERS, key);
            } else {
                batch.put(Family.PRODUCERS, key, row.value());
            }
        }
        return batch.put(Family.PRODUCERS, StateKeys.applied(group), StateKeys.value(change.appliedIndex()));
    }

    @Override
    public long durableIndex(RaftGroupId group) {
        return snapshots.index(group);
    }

    @Override
    public void flushSoon(RaftGroupId group) {
        snapshotsDue.add(group);
    }

    /** Writes the snapshot files that {@link #flushSoon} has requested since the last call. Never blocks. */
    public void writeRequestedSnapshots() {
        if (snapshotsDue.isEmpty() || !isSnapshotting.compareAndSet(false, true)) {
            return;
        }
        for (RaftGroupId group : snapshotsDue) {
            inBackground("the snapshot of " + group + " cannot be written", () -> {
                snapshotsDue.remove(group);
                if (appliedIndex(group) > snapshots.index(group)) {
                    writeSnapshot(group);
                }
            });
        }
        writer.execute(() -> isSnapshotting.set(false));
    }

    /** Runs on the writer, so the rows do not change while they are read. */
    private void writeSnapshot(RaftGroupId group) throws IOException {
        long index = appliedIndex(group);
        snapshots.write(
                group, index, () -> PartitionSnapshotCodec.encode(index, cursor(store, StateKeys.table(group, ROWS))));
    }

    /** Flushes the whole state database, which shortens the replay after a crash. Never blocks. */
    public void flush() {
        inBackground("the state store cannot be flushed", store::flush);
    }

    /** Callers repeat these tasks periodically, so a full disk only delays them. */
    private void inBackground(String problem, Task task) {
        writer.execute(() -> {
            try {
                task.run();
            } catch (IOException e) {
                if (!DiskFull.isCauseOf(e)) {
                    failed.accept(problem + ": " + e.getMessage());
                }
            }
        });
    }

    @Override
    public void stage(RaftGroupId group, SnapshotChunk chunk) throws IOException {
        staging(group).stage(chunk);
    }

    @Override
    public @Nullable SavedState staged(RaftGroupId group, EntryId snapshot) throws IOException {
        SnapshotSource staged = staging(group).read(snapshot);
        if (staged == null) {
            return null;
        }
        List<StateRow> rows = new ArrayList<>();
        long appliedIndex = PartitionSnapshotCodec.decode(staged, row -> {
            if (row.tag() == ProducerRow.TAG) {
                var _ = decode(group, row);
            } else {
                rows.add(row);
            }
        });
        return new SavedState(appliedIndex, rows);
    }

    @Override
    public SavedState install(RaftGroupId group, EntryId snapshot) throws IOException {
        SavedState rest = Objects.requireNonNull(staged(group, snapshot), "no snapshot is staged");
        SnapshotSource staged = Objects.requireNonNull(staging(group).read(snapshot));
        runOnWriter(() -> {
            // First, because an interrupted restore is repeated from the file.
            snapshots.write(group, rest.appliedIndex(), staged);
            restore(group, staged);
            finishReplacement(group, rest.appliedIndex());
        });
        return read(group);
    }

    /** Removes the applied index first and writes it last, so that a partly written state is never loaded. */
    private void restore(RaftGroupId group, SnapshotSource snapshot) throws IOException {
        BatchWriter rows = new BatchWriter(store);
        byte[] all = StateKeys.table(group, ROWS);
        rows.batch()
                .deleteRange(Family.PRODUCERS, all, StateKeys.after(all))
                .delete(Family.PRODUCERS, StateKeys.applied(group));
        long appliedIndex = PartitionSnapshotCodec.decode(
                snapshot, row -> rows.put(Family.PRODUCERS, key(group, row.tag(), row.key()), row.value()));
        store.write(add(rows.batch(), group, new SavedState(appliedIndex, List.of())));
    }

    @Override
    public void replace(RaftGroupId group, SavedState state) throws IOException {
        runOnWriter(() -> writeReplacement(group, state));
    }

    @Override
    public void replaceLater(RaftGroupId group, SavedState state, Runnable whenDurable) {
        writer.execute(() -> {
            try {
                writeReplacement(group, state);
            } catch (IOException e) {
                failed.accept("partition state cannot be written: " + e.getMessage());
                return;
            }
            whenDurable.run();
        });
    }

    private void writeReplacement(RaftGroupId group, SavedState state) throws IOException {
        byte[] all = StateKeys.table(group, ROWS);
        // The producers have the lowest tag.
        byte[] from = state.evictedRows() == 0 ? all : StateKeys.after(table(group, ProducerRow.TAG));
        store.write(add(new StateBatch().deleteRange(Family.PRODUCERS, from, StateKeys.after(all)), group, state));
        writeSnapshot(group);
        finishReplacement(group, state.appliedIndex());
    }

    private void finishReplacement(RaftGroupId group, long appliedIndex) throws IOException {
        StateBatch batch = new StateBatch();
        staging(group).discard(batch);
        store.write(batch);
        replaced.put(group, appliedIndex);
        store.flush();
    }

    private StagedSnapshot staging(RaftGroupId group) {
        return new StagedSnapshot(
                store, Family.PRODUCERS, StateKeys.table(group, STAGED), StateKeys.table(group, STAGED_FOR));
    }

    @Override
    public void delete(RaftGroupId group) throws IOException {
        runOnWriter(() -> {
            byte[] prefix = StateKeys.group(group);
            store.write(new StateBatch().deleteRange(Family.PRODUCERS, prefix, StateKeys.after(prefix)));
            snapshots.delete(group);
            replaced.remove(group);
        });
    }

    @FunctionalInterface
    private interface Task {
        void run() throws IOException;
    }

    /** Runs the task after all queued writes and waits for it. */
    private void runOnWriter(Task task) throws IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        try {
            writer.execute(() -> {
                try {
                    task.run();
                    done.complete(null);
                } catch (IOException | RuntimeException e) {
                    done.completeExceptionally(e);
                }
            });
            done.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause
                    ? new IOException(cause.getMessage(), cause)
                    : new IOException(e);
        } catch (RejectedExecutionException e) {
            throw new IOException("the broker is stopping", e);
        }
    }
}
