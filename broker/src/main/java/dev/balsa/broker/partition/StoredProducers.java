package dev.balsa.broker.partition;

import dev.balsa.broker.statemachine.Checkpoint;
import dev.balsa.broker.statemachine.SnapshotFiles;
import dev.balsa.broker.store.StagedPieces;
import dev.balsa.broker.store.StateBatch;
import dev.balsa.broker.store.StateKeys;
import dev.balsa.broker.store.StateStore;
import dev.balsa.broker.store.StateStore.Family;
import dev.balsa.log.file.DiskFull;
import dev.balsa.raft.GroupId;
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
import org.jspecify.annotations.Nullable;

/**
 * Producer state of partitions in the state store: one row a producer, and one for the applied index. Beside it the pieces of
 * another replica's state until that takes their place: a row for each, by its position, and one that names the anchor when
 * all are there.
 */
public final class StoredProducers implements ProducerStateStore {
    private static final byte PRODUCER = 2;
    private static final byte STAGED = 3;
    private static final byte STAGED_FOR = 4;

    /** More than the producers that a partition remembers can ever take. */
    private static final long MAX_STAGED_BYTES = 64L << 20;

    private static final long FULL_RETRY_MS = 500;

    private final StateStore store;
    private final Executor writer;
    private final Consumer<String> failed;

    private final SnapshotFiles snapshots;

    /** The applied index of the last installed snapshot, by group. */
    private final Map<GroupId, Long> replaced = new ConcurrentHashMap<>();

    private final Set<GroupId> snapshotsDue = new ConcurrentSkipListSet<>();
    private final AtomicBoolean isSnapshotting = new AtomicBoolean();

    /**
     * @param writer runs one task after the other, in order; there is at most one waiting for each group
     * @param failed told once a change could not be written
     */
    public StoredProducers(StateStore store, SnapshotFiles snapshots, Executor writer, Consumer<String> failed) {
        this.snapshots = snapshots;
        this.store = store;
        this.writer = writer;
        this.failed = failed;
    }

    @Override
    public Saved load(GroupId group) throws IOException {
        Saved saved = read(group);
        Checkpoint<byte[]> snapshot = snapshots.read(group);
        if (snapshot != null && snapshot.index() > saved.appliedIndex()) {
            saved = ProducerSnapshotCodec.decode(snapshot.state());
            store.write(replacement(group, saved));
        }
        return saved;
    }

    private Saved read(GroupId group) throws IOException {
        byte[] applied = store.get(Family.PRODUCERS, StateKeys.applied(group));
        if (applied == null) {
            return Saved.NONE;
        }
        long appliedIndex = ByteBuffer.wrap(applied).getLong();

        List<ProducerState> producers = new ArrayList<>();
        store.scan(Family.PRODUCERS, StateKeys.table(group, PRODUCER), (key, value) -> {
            try {
                producers.add(ProducerState.decode(value));
            } catch (IllegalArgumentException e) {
                throw new IOException("the producer state of " + group + " is unreadable: " + e.getMessage(), e);
            }
        });
        return new Saved(appliedIndex, producers);
    }

    @Override
    public void save(GroupId group, Change change, Runnable whenSaved) {
        writer.execute(() -> {
            try {
                write(group, change);
            } catch (IOException e) {
                if (DiskFull.isCauseOf(e)) {
                    // The log holds it all the while; nothing hurries.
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

    private void write(GroupId group, Change change) throws IOException {
        if (change.appliedIndex() < replaced.getOrDefault(group, 0L)) {
            // Of the state before the log began anew.
            return;
        }
        StateBatch batch = new StateBatch();
        for (ProducerState producer : change.written()) {
            batch.put(Family.PRODUCERS, StateKeys.row(group, PRODUCER, producer.producerId()), producer.encode());
        }
        for (long producerId : change.removed()) {
            batch.delete(Family.PRODUCERS, StateKeys.row(group, PRODUCER, producerId));
        }
        batch.put(Family.PRODUCERS, StateKeys.applied(group), StateKeys.value(change.appliedIndex()));
        store.write(batch);
    }

    @Override
    public long durableIndex(GroupId group) {
        return snapshots.index(group);
    }

    @Override
    public void flushSoon(GroupId group) {
        snapshotsDue.add(group);
    }

    /** Writes the snapshot files that {@link #flushSoon} has requested since the last call. Never blocks. */
    public void flushIfWanted() {
        if (snapshotsDue.isEmpty() || !isSnapshotting.compareAndSet(false, true)) {
            return;
        }
        for (GroupId group : snapshotsDue) {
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

    private void writeSnapshot(GroupId group, Saved state) throws IOException {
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
    public void stage(GroupId group, SnapshotChunk chunk) throws IOException {
        if (chunk.end() > MAX_STAGED_BYTES) {
            throw new IOException("the producer state of " + group + " has over " + MAX_STAGED_BYTES + " bytes");
        }
        pieces(group).stage(chunk);
    }

    @Override
    public byte @Nullable [] staged(GroupId group, EntryId anchor) throws IOException {
        return pieces(group).at(anchor);
    }

    @Override
    public void replace(GroupId group, Saved state) throws IOException {
        inTurn(() -> {
            writeSnapshot(group, state);
            StateBatch batch = replacement(group, state);
            pieces(group).forget(batch);
            store.write(batch);
            store.flush();
            replaced.put(group, state.appliedIndex());
        });
    }

    private static StateBatch replacement(GroupId group, Saved state) {
        byte[] all = StateKeys.table(group, PRODUCER);
        StateBatch batch = new StateBatch().deleteRange(Family.PRODUCERS, all, StateKeys.after(all));
        for (ProducerState producer : state.producers()) {
            batch.put(Family.PRODUCERS, StateKeys.row(group, PRODUCER, producer.producerId()), producer.encode());
        }
        return batch.put(Family.PRODUCERS, StateKeys.applied(group), StateKeys.value(state.appliedIndex()));
    }

    private StagedPieces pieces(GroupId group) {
        return new StagedPieces(
                store, Family.PRODUCERS, StateKeys.table(group, STAGED), StateKeys.table(group, STAGED_FOR));
    }

    @Override
    public void forget(GroupId group) throws IOException {
        inTurn(() -> {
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

    /** Behind every change that waits. Blocks. */
    private void inTurn(Task task) throws IOException {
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
