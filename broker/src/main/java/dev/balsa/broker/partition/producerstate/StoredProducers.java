package dev.balsa.broker.partition.producerstate;

import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StagedSnapshot;
import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores producer state with rows per producer, per chunk of aborted transactions and for the applied index. An
 * incoming snapshot is kept in a {@link StagedSnapshot} until it is installed.
 */
public final class StoredProducers implements ProducerStateStore {
    private static final byte PRODUCER = 2;
    private static final byte STAGED = 3;
    private static final byte STAGED_FOR = 4;
    private static final byte TRANSACTION = 5;
    private static final byte ABORTED = 6;
    private static final byte COMPACTION = 7;

    /** Exceeds the largest possible producer state of a partition. */
    private static final long MAX_STAGED_BYTES = 64L << 20;

    private static final long FULL_RETRY_MS = 500;

    private final StateStore store;
    private final Executor writer;
    private final Consumer<String> failed;

    private final SnapshotFiles snapshots;

    /** The applied index of the last installed snapshot, by group. */
    private final Map<RaftGroupId, Long> replaced = new ConcurrentHashMap<>();

    private final Set<RaftGroupId> snapshotsDue = new ConcurrentSkipListSet<>();
    private final AtomicBoolean isSnapshotting = new AtomicBoolean();

    /**
     * @param writer runs tasks serially; at most one save per group is queued
     * @param failed receives the reason if a write fails
     */
    public StoredProducers(StateStore store, SnapshotFiles snapshots, Executor writer, Consumer<String> failed) {
        this.snapshots = snapshots;
        this.store = store;
        this.writer = writer;
        this.failed = failed;
    }

    @Override
    public Saved load(RaftGroupId group) throws IOException {
        Saved saved = read(group);
        Checkpoint<byte[]> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > saved.appliedIndex()) {
            saved = ProducerSnapshotCodec.decode(snapshot.state());
            store.write(replacement(group, saved));
        }
        return saved;
    }

    private Saved read(RaftGroupId group) throws IOException {
        byte[] applied = store.get(Family.PRODUCERS, StateKeys.applied(group));
        if (applied == null) {
            return Saved.NONE;
        }
        long appliedIndex = ByteBuffer.wrap(applied).getLong();

        return new Saved(
                appliedIndex,
                rows(group, PRODUCER, ProducerState::decode),
                rows(group, TRANSACTION, TransactionState::decode),
                rows(group, ABORTED, AbortedChunk::decode),
                rows(group, COMPACTION, CompactionState::decode).stream()
                        .findFirst()
                        .orElse(CompactionState.NONE));
    }

    private <T> List<T> rows(RaftGroupId group, byte table, Function<byte[], T> decoder) throws IOException {
        List<T> rows = new ArrayList<>();
        store.scan(Family.PRODUCERS, StateKeys.table(group, table), (key, value) -> {
            try {
                rows.add(decoder.apply(value));
            } catch (IllegalArgumentException e) {
                throw new IOException("the producer state of " + group + " is unreadable: " + e.getMessage(), e);
            }
        });
        return rows;
    }

    @Override
    public void save(RaftGroupId group, Change change, Runnable whenSaved) {
        writer.execute(() -> {
            try {
                write(group, change);
            } catch (IOException e) {
                if (DiskFull.isCauseOf(e)) {
                    // The log still contains the change, so retrying later is safe.
                    CompletableFuture.delayedExecutor(FULL_RETRY_MS, TimeUnit.MILLISECONDS, writer)
                            .execute(() -> save(group, change, whenSaved));
                } else {
                    failed.accept("producer state cannot be written: " + e.getMessage());
                }
                return;
            }
            whenSaved.run();
        });
    }

    private void write(RaftGroupId group, Change change) throws IOException {
        if (change.appliedIndex() < replaced.getOrDefault(group, 0L)) {
            // The change predates the installed snapshot.
            return;
        }
        store.write(add(new StateBatch(), group, change));
    }

    private static StateBatch add(StateBatch batch, RaftGroupId group, Change change) {
        add(batch, group, PRODUCER, change.producers(), ProducerState::producerId, ProducerState::encode);
        add(batch, group, TRANSACTION, change.transactions(), TransactionState::producerId, TransactionState::encode);
        add(batch, group, ABORTED, change.aborted(), AbortedChunk::key, AbortedChunk::encode);
        if (change.compaction().isCompacted()) {
            batch.put(
                    Family.PRODUCERS,
                    StateKeys.row(group, COMPACTION, 0),
                    change.compaction().encode());
        }
        return batch.put(Family.PRODUCERS, StateKeys.applied(group), StateKeys.value(change.appliedIndex()));
    }

    private static <T> void add(
            StateBatch batch,
            RaftGroupId group,
            byte table,
            RowChanges<T> rows,
            ToLongFunction<T> keyOf,
            Function<T, byte[]> encoder) {
        for (T row : rows.written()) {
            batch.put(Family.PRODUCERS, StateKeys.row(group, table, keyOf.applyAsLong(row)), encoder.apply(row));
        }
        for (long key : rows.removed()) {
            batch.delete(Family.PRODUCERS, StateKeys.row(group, table, key));
        }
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
            inBackground("the producer snapshot of " + group + " cannot be written", () -> {
                snapshotsDue.remove(group);
                Saved saved = read(group);
                if (saved.appliedIndex() > snapshots.index(group)) {
                    writeSnapshot(group, saved);
                }
            });
        }
        writer.execute(() -> isSnapshotting.set(false));
    }

    private void writeSnapshot(RaftGroupId group, Saved state) throws IOException {
        snapshots.write(group, state.appliedIndex(), ProducerSnapshotCodec.encode(state));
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
        if (chunk.end() > MAX_STAGED_BYTES) {
            throw new IOException("the producer state of " + group + " has over " + MAX_STAGED_BYTES + " bytes");
        }
        staging(group).stage(chunk);
    }

    @Override
    public byte @Nullable [] staged(RaftGroupId group, EntryId snapshot) throws IOException {
        return staging(group).read(snapshot);
    }

    @Override
    public void replace(RaftGroupId group, Saved state) throws IOException {
        runOnWriter(() -> writeReplacement(group, state));
    }

    @Override
    public void replaceLater(RaftGroupId group, Saved state, Runnable whenDurable) {
        writer.execute(() -> {
            try {
                writeReplacement(group, state);
            } catch (IOException e) {
                failed.accept("producer state cannot be written: " + e.getMessage());
                return;
            }
            whenDurable.run();
        });
    }

    private void writeReplacement(RaftGroupId group, Saved state) throws IOException {
        writeSnapshot(group, state);
        StateBatch batch = replacement(group, state);
        staging(group).discard(batch);
        store.write(batch);
        store.flush();
        replaced.put(group, state.appliedIndex());
    }

    private static StateBatch replacement(RaftGroupId group, Saved state) {
        StateBatch batch = new StateBatch();
        for (byte table : new byte[] {PRODUCER, TRANSACTION, ABORTED, COMPACTION}) {
            byte[] all = StateKeys.table(group, table);
            batch.deleteRange(Family.PRODUCERS, all, StateKeys.after(all));
        }
        return add(batch, group, state.asChange());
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
