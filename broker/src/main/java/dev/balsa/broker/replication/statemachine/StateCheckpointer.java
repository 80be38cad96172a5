package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Saves the applied state on a worker thread, so that a stalled disk never delays the event loop. One write is pending
 * at most, and it saves whichever state is newest when it runs.
 */
final class StateCheckpointer<S> implements GroupSnapshots, DerivedState {
    /** Retention asks repeatedly while a lagging follower pins old segments. */
    private static final long MIN_SNAPSHOT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final StoredState<S> store;
    private final Supplier<Checkpoint<S>> applied;
    private final Executor worker;
    private final Consumer<String> onFailure;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final AtomicBoolean isSnapshotDue = new AtomicBoolean();

    // Event loop only.
    private long nowNanos;
    private OptionalLong lastSnapshotNanos = OptionalLong.empty();

    /** @param applied must be thread-safe */
    StateCheckpointer(
            StoredState<S> store, Supplier<Checkpoint<S>> applied, Executor worker, Consumer<String> onFailure) {
        this.store = store;
        this.applied = applied;
        this.worker = worker;
        this.onFailure = onFailure;
    }

    void tick(long tickNanos) {
        nowNanos = tickNanos;
        schedule();
    }

    void schedule() {
        boolean hasWork = isSnapshotDue.get()
                || applied.get().index() > store.checkpoint().index();
        if (hasWork && isScheduled.compareAndSet(false, true)) {
            worker.execute(this::write);
        }
    }

    private void write() {
        isScheduled.set(false);
        try {
            store.save(applied.get());
            if (isSnapshotDue.getAndSet(false)) {
                store.writeSnapshot();
            }
        } catch (IOException e) {
            // On a full disk the log keeps the entries, and a later tick retries.
            if (!DiskFull.isCauseOf(e)) {
                onFailure.accept(String.valueOf(e.getMessage()));
            }
        } catch (RuntimeException e) {
            onFailure.accept(e.toString());
        }
    }

    @Override
    public long durableIndex() {
        return store.snapshotIndex();
    }

    @Override
    public void flushSoon() {
        if (lastSnapshotNanos.isEmpty() || nowNanos - lastSnapshotNanos.getAsLong() >= MIN_SNAPSHOT_INTERVAL_NANOS) {
            lastSnapshotNanos = OptionalLong.of(nowNanos);
            isSnapshotDue.set(true);
        }
    }

    @Override
    public SnapshotReader open(SnapshotMetadata at) throws IOException {
        Checkpoint<S> current = applied.get();
        if (current.index() != at.id().index()) {
            throw new IOException("the state is at index " + current.index() + ", not "
                    + at.id().index());
        }
        return new LazySnapshotReader(() -> store.encode(current));
    }

    @Override
    public void stage(SnapshotChunk chunk) throws IOException {
        store.stage(chunk);
    }

    @Override
    public void install(SnapshotMetadata snapshot) throws IOException {
        // Replica tasks are derived from the difference between the last applied state and the snapshot.
        store.save(applied.get());
        store.install(snapshot.id());
    }
}
