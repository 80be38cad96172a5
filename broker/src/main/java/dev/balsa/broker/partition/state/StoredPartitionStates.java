package dev.balsa.broker.partition.state;

import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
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
import dev.balsa.log.RemoteSegment;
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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores producer state with rows per producer, per chunk of aborted transactions and for the applied index. An
 * incoming snapshot is kept in a {@link StagedSnapshot} until it is installed.
 */
public final class StoredPartitionStates implements PartitionStateStore {
    private static final byte PRODUCER = 2;
    private static final byte STAGED = 3;
    private static final byte STAGED_FOR = 4;
    private static final byte TRANSACTION = 5;
    private static final byte ABORTED = 6;
    private static final byte COMPACTION = 7;
    private static final byte REMOTE_SEGMENT = 8;
    private static final byte REMOTE_OFFSETS = 9;
    private static final byte QUEUE = 10;
    private static final byte QUEUES_LOST = 11;

    /** Most partitions have fewer rows, and then never read the store on their event loop. */
    private static final int LOADED_ROWS = 16;

    private static final int PAGE_ROWS = 256;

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
    public StoredPartitionStates(StateStore store, SnapshotFiles snapshots, Executor writer, Consumer<String> failed) {
        this.snapshots = snapshots;
        this.store = store;
        this.writer = writer;
        this.failed = failed;
    }

    @Override
    public Saved load(RaftGroupId group) throws IOException {
        Checkpoint<SnapshotSource> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > appliedIndex(group)) {
            restore(group, snapshot.state());
        }
        return read(group);
    }

    /** Returns -1 if the group has no complete state. */
    private long appliedIndex(RaftGroupId group) throws IOException {
        byte[] applied = store.get(Family.PRODUCERS, StateKeys.applied(group));
        return applied == null ? -1 : ByteBuffer.wrap(applied).getLong();
    }

    private Saved read(RaftGroupId group) throws IOException {
        if (appliedIndex(group) < 0) {
            return Saved.NONE;
        }
        Saved rest = readWithoutRows(group);
        List<ProducerRow> loaded = new ArrayList<>();
        long evicted = 0;
        for (byte table : new byte[] {PRODUCER, TRANSACTION}) {
            RowCursor cursor = new RowCursor(store, Family.PRODUCERS, StateKeys.table(group, table));
            for (StateRows.Row found = cursor.next(); found != null; found = cursor.next()) {
                ProducerRow row = decodeRow(group, table, found.value());
                if (loaded.size() < LOADED_ROWS || (row instanceof TransactionState state && state.open() != null)) {
                    loaded.add(row);
                } else {
                    evicted++;
                }
            }
        }
        return Saved.of(rest.appliedIndex(), loaded, evicted, rest.aborted(), rest.compaction())
                .withRemote(rest.remote())
                .withQueues(rest.queues());
    }

    private Saved readWithoutRows(RaftGroupId group) throws IOException {
        long appliedIndex = appliedIndex(group);
        List<AbortedChunk> aborted = new ArrayList<>();
        store.scan(
                Family.PRODUCERS,
                StateKeys.table(group, ABORTED),
                (_, value) -> aborted.add(decode(group, value, AbortedChunk::decode)));
        byte[] compaction = store.get(Family.PRODUCERS, StateKeys.row(group, COMPACTION, 0));
        return Saved.of(
                        appliedIndex,
                        List.of(),
                        0,
                        aborted,
                        compaction == null ? CompactionState.NONE : decode(group, compaction, CompactionState::decode))
                .withRemote(readRemote(group))
                .withQueues(readQueues(group));
    }

    private SavedQueues readQueues(RaftGroupId group) throws IOException {
        byte[] lostOffset = store.get(Family.PRODUCERS, StateKeys.row(group, QUEUES_LOST, 0));
        if (lostOffset == null) {
            return SavedQueues.NONE;
        }
        List<SavedQueues.Row> rows = new ArrayList<>();
        store.scan(
                Family.PRODUCERS,
                StateKeys.table(group, QUEUE),
                (_, value) -> rows.add(decode(group, value, SavedQueues.Row::decode)));
        return new SavedQueues(rows, decode(group, lostOffset, SavedQueues::number));
    }

    private RemoteSegments readRemote(RaftGroupId group) throws IOException {
        byte[] offsets = store.get(Family.PRODUCERS, StateKeys.row(group, REMOTE_OFFSETS, 0));
        if (offsets == null) {
            return RemoteSegments.NONE;
        }
        List<RemoteSegment> segments = new ArrayList<>();
        store.scan(
                Family.PRODUCERS,
                StateKeys.table(group, REMOTE_SEGMENT),
                (_, value) -> segments.add(decode(group, value, RemoteSegment::decode)));
        return decode(group, offsets, bytes -> RemoteSegments.decode(segments, bytes));
    }

    @Override
    public @Nullable ProducerRow find(RaftGroupId group, long key) {
        try {
            byte[] value = store.get(Family.PRODUCERS, key(group, key));
            return value == null ? null : decodeRow(group, table(key), value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public List<ProducerRow> rows(RaftGroupId group, @Nullable ProducerRow last) throws IOException {
        byte table = last == null ? PRODUCER : table(last.key());
        List<ProducerRow> page = page(
                group, table, last == null ? StateKeys.table(group, table) : StateKeys.next(key(group, last.key())));
        return page.isEmpty() && table == PRODUCER
                ? page(group, TRANSACTION, StateKeys.table(group, TRANSACTION))
                : page;
    }

    private List<ProducerRow> page(RaftGroupId group, byte table, byte[] from) throws IOException {
        List<ProducerRow> page = new ArrayList<>();
        for (StateRows.Row row :
                store.range(Family.PRODUCERS, from, StateKeys.after(StateKeys.table(group, table)), PAGE_ROWS)) {
            page.add(decodeRow(group, table, row.value()));
        }
        return page;
    }

    private static byte table(long rowKey) {
        return rowKey < 0 ? TRANSACTION : PRODUCER;
    }

    private static byte[] key(RaftGroupId group, long rowKey) {
        return StateKeys.row(group, table(rowKey), rowKey < 0 ? ProducerRow.transactionKey(rowKey) : rowKey);
    }

    private static ProducerRow decodeRow(RaftGroupId group, byte table, byte[] value) throws IOException {
        return table == PRODUCER
                ? decode(group, value, ProducerState::decode)
                : decode(group, value, TransactionState::decode);
    }

    private static <T> T decode(RaftGroupId group, byte[] value, Function<byte[], T> decoder) throws IOException {
        try {
            return decoder.apply(value);
        } catch (IllegalArgumentException e) {
            throw new IOException("the producer state of " + group + " is unreadable: " + e.getMessage(), e);
        }
    }

    @Override
    public SnapshotReader openSnapshot(RaftGroupId group, Saved resident) throws IOException {
        if (resident.evictedRows() == 0) {
            return new LazySnapshotReader(() -> PartitionSnapshotCodec.encode(resident), () -> {});
        }
        StateStore.View view = store.view(Family.PRODUCERS, StateKeys.group(group));
        return new LazySnapshotReader(() -> encode(view, group, resident, StoredPartitionStates::hasEnded), view::close);
    }

    /** Every open transaction is in the heap. A saved one that is not has ended and expired, and awaits its removal. */
    private static boolean hasEnded(byte[] transaction) {
        return TransactionState.decode(transaction).open() == null;
    }

    private static InputStream encode(
            StateRows rows, RaftGroupId group, Saved resident, Predicate<byte[]> includesTransaction)
            throws IOException {
        return PartitionSnapshotCodec.encode(
                resident,
                merge(rows, StateKeys.table(group, PRODUCER), resident.producers(), _ -> true),
                merge(rows, StateKeys.table(group, TRANSACTION), resident.transactions(), includesTransaction));
    }

    /** Returns the rows in the heap, then the saved rows of all other producers. */
    private static PartitionSnapshotCodec.Elements merge(
            StateRows rows, byte[] table, List<? extends ProducerRow> resident, Predicate<byte[]> includes) {
        Set<Long> residentIds = resident.stream().map(ProducerRow::producerId).collect(Collectors.toSet());
        return () -> {
            Iterator<? extends ProducerRow> first = resident.iterator();
            RowCursor saved = new RowCursor(rows, Family.PRODUCERS, table);
            return () -> {
                if (first.hasNext()) {
                    return first.next().encode();
                }
                StateRows.Row row = saved.next();
                while (row != null
                        && (residentIds.contains(ByteBuffer.wrap(row.key()).getLong(table.length))
                                || !includes.test(row.value()))) {
                    row = saved.next();
                }
                return row == null ? null : row.value();
            };
        };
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
        change.rows().written().forEach(row -> batch.put(Family.PRODUCERS, key(group, row.key()), row.encode()));
        change.rows().removed().forEach(key -> batch.delete(Family.PRODUCERS, key(group, key)));
        change.aborted()
                .written()
                .forEach(chunk ->
                        batch.put(Family.PRODUCERS, StateKeys.row(group, ABORTED, chunk.key()), chunk.encode()));
        change.aborted()
                .removed()
                .forEach(key -> batch.delete(Family.PRODUCERS, StateKeys.row(group, ABORTED, (long) key)));
        if (change.compaction().isCompacted()) {
            batch.put(
                    Family.PRODUCERS,
                    StateKeys.row(group, COMPACTION, 0),
                    change.compaction().encode());
        }
        if (!change.remote().equals(change.remoteBefore())) {
            addRemote(batch, group, change);
        }
        if (change.queues() != null) {
            addQueues(batch, group, change.queues());
        }
        return batch.put(Family.PRODUCERS, StateKeys.applied(group), StateKeys.value(change.appliedIndex()));
    }

    private static void addQueues(StateBatch batch, RaftGroupId group, SavedQueues changes) {
        for (SavedQueues.Row row : changes.rows()) {
            byte[] key = StateKeys.row(group, QUEUE, row.queueId());
            if (row.state().isEmpty()) {
                batch.delete(Family.PRODUCERS, key);
            } else {
                batch.put(Family.PRODUCERS, key, row.encode());
            }
        }
        batch.put(Family.PRODUCERS, StateKeys.row(group, QUEUES_LOST, 0), StateKeys.value(changes.lostOffset()));
    }

    private static void addRemote(StateBatch batch, RaftGroupId group, Change change) {
        RowChanges<RemoteSegment> segments = change.remote().changesSince(change.remoteBefore());
        for (long nextOffset : segments.removed()) {
            batch.delete(Family.PRODUCERS, StateKeys.row(group, REMOTE_SEGMENT, nextOffset));
        }
        for (RemoteSegment segment : segments.written()) {
            batch.put(
                    Family.PRODUCERS,
                    StateKeys.row(group, REMOTE_SEGMENT, segment.extent().nextOffset()),
                    segment.encode());
        }
        batch.put(
                Family.PRODUCERS,
                StateKeys.row(group, REMOTE_OFFSETS, 0),
                change.remote().encodeOffsets());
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
                if (appliedIndex(group) > snapshots.index(group)) {
                    writeSnapshot(group);
                }
            });
        }
        writer.execute(() -> isSnapshotting.set(false));
    }

    /** Runs on the writer, so the rows do not change while they are read. */
    private void writeSnapshot(RaftGroupId group) throws IOException {
        Saved rest = readWithoutRows(group);
        snapshots.write(group, rest.appliedIndex(), () -> encode(store, group, rest, _ -> true));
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
    public @Nullable Saved staged(RaftGroupId group, EntryId snapshot) throws IOException {
        SnapshotSource staged = staging(group).read(snapshot);
        return staged == null ? null : PartitionSnapshotCodec.decode(staged, _ -> {});
    }

    @Override
    public Saved install(RaftGroupId group, EntryId snapshot) throws IOException {
        Saved rest = Objects.requireNonNull(staged(group, snapshot), "no snapshot is staged");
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
        clear(
                        rows.batch(),
                        group,
                        PRODUCER,
                        TRANSACTION,
                        ABORTED,
                        COMPACTION,
                        REMOTE_SEGMENT,
                        REMOTE_OFFSETS,
                        QUEUE,
                        QUEUES_LOST)
                .delete(Family.PRODUCERS, StateKeys.applied(group));
        Saved rest = PartitionSnapshotCodec.decode(
                snapshot, row -> rows.put(Family.PRODUCERS, key(group, row.key()), row.encode()));
        store.write(add(rows.batch(), group, rest.asChange()));
    }

    @Override
    public void replace(RaftGroupId group, Saved state) throws IOException {
        runOnWriter(() -> writeReplacement(group, state, List.of()));
    }

    @Override
    public void replaceLater(RaftGroupId group, Saved state, List<Long> removedKeys, Runnable whenDurable) {
        writer.execute(() -> {
            try {
                writeReplacement(group, state, removedKeys);
            } catch (IOException e) {
                failed.accept("producer state cannot be written: " + e.getMessage());
                return;
            }
            whenDurable.run();
        });
    }

    private void writeReplacement(RaftGroupId group, Saved state, List<Long> removedKeys) throws IOException {
        StateBatch batch =
                clear(new StateBatch(), group, ABORTED, COMPACTION, REMOTE_SEGMENT, REMOTE_OFFSETS, QUEUE, QUEUES_LOST);
        if (state.evictedRows() == 0) {
            clear(batch, group, PRODUCER, TRANSACTION);
        }
        removedKeys.forEach(key -> batch.delete(Family.PRODUCERS, key(group, key)));
        store.write(add(batch, group, state.asChange()));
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

    private static StateBatch clear(StateBatch batch, RaftGroupId group, byte... tables) {
        for (byte table : tables) {
            byte[] all = StateKeys.table(group, table);
            batch.deleteRange(Family.PRODUCERS, all, StateKeys.after(all));
        }
        return batch;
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
