package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
    /** In the order of their indexes. */
    private final Queue<Transfer> transfers = new ConcurrentLinkedQueue<>();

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

    boolean hasWork() {
        return isSnapshotDue.get() || applied.get().index() > store.checkpoint().index();
    }

    void schedule() {
        if (hasWork() && isScheduled.compareAndSet(false, true)) {
            worker.execute(this::write);
        }
    }

    private void write() {
        isScheduled.set(false);
        try {
            save();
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

    /** Saves the applied state, after the states that transfers are waiting for. */
    private void save() throws IOException {
        synchronized (store) {
            // Read first: the transfers of all earlier states are then in the queue.
            Checkpoint<S> next = applied.get();
            for (Transfer transfer = transfers.peek(); transfer != null; transfer = transfers.peek()) {
                store.save(transfer.state);
                if (store.checkpoint().index() == transfer.state.index()) {
                    transfer.attach(store.view());
                }
                transfers.remove(transfer);
            }
            store.save(next);
        }
    }

    /** Returns the rows of the applied state. Event loop only. */
    CompletableFuture<StateStore.View> capture() {
        Transfer transfer = new Transfer(applied.get());
        transfers.add(transfer);
        CompletableFuture<StateStore.View> rows = new CompletableFuture<>();
        worker.execute(() -> {
            try {
                rows.complete(transfer.rows());
            } catch (IOException | RuntimeException e) {
                transfer.close();
                rows.completeExceptionally(e);
            }
        });
        return rows;
    }

    /** An outgoing snapshot or a capture: the rows at the moment when the checkpoint passes its index. */
    private final class Transfer {
        private final Checkpoint<S> state;
        private StateStore.@Nullable View view;
        private boolean isClosed;

        Transfer(Checkpoint<S> state) {
            this.state = state;
        }

        synchronized void attach(StateStore.View rows) {
            view = rows;
            if (isClosed) {
                rows.close();
            }
        }

        StateStore.View rows() throws IOException {
            save();
            synchronized (this) {
                if (view == null) {
                    throw new IOException("another snapshot has replaced the state at index " + state.index());
                }
                return view;
            }
        }

        synchronized void close() {
            isClosed = true;
            transfers.remove(this);
            if (view != null) {
                view.close();
            }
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
        Transfer transfer = new Transfer(current);
        transfers.add(transfer);
        return new LazySnapshotReader(() -> store.encode(transfer.rows()), transfer::close);
    }

    @Override
    public void stage(SnapshotChunk chunk) throws IOException {
        store.stage(chunk);
    }

    @Override
    public boolean isTransient(IOException failure) {
        return DiskFull.isCauseOf(failure);
    }

    @Override
    public void install(SnapshotMetadata snapshot) throws IOException {
        // Replica tasks are derived from the difference between the last applied state and the snapshot.
        save();
        store.install(snapshot.id());
    }
}
