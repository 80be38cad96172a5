package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.replication.store.BatchWriter;
import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Persists a state that keeps its values in a {@link CachedTable}, and so may exceed the heap. The table reads evicted
 * values from the rows that this class has saved.
 *
 * @param <S> the immutable state
 * @param <V> a value of its table
 */
public abstract class CachedState<S, V> extends StoredState<S> {
    private final StateStore store;
    private final RaftGroupId group;
    private volatile long cacheBytes;
    /** Changes whenever the rows stop being those of the tables that were read so far. */
    private final AtomicLong generation = new AtomicLong();

    /** @param cacheBytes the heap for idle values */
    protected CachedState(StateStore store, SnapshotFiles snapshots, RaftGroupId group, S empty, long cacheBytes) {
        super(store, snapshots, group, empty);
        this.store = store;
        this.group = group;
        this.cacheBytes = cacheBytes;
    }

    /** Changes the heap for idle values, from the next checkpoint on. */
    public final void limitCache(long bytes) {
        cacheBytes = bytes;
    }

    protected abstract CachedTable<V> table(S state);

    protected abstract S withTable(S state, CachedTable<V> table);

    /** Reads one value from its rows. */
    protected abstract @Nullable V readValue(StateRows rows, String name) throws IOException;

    /** As {@link CachedTable.Storage#getSummary}. */
    protected @Nullable V readSummary(StateRows rows, String name) throws IOException {
        return readValue(rows, name);
    }

    /** As {@link CachedTable.Storage#namesAfter}. */
    protected abstract List<String> readNames(StateRows rows, String after, int limit) throws IOException;

    /** Returns a loader for {@link #read}, whose table stays connected to the rows. */
    protected final CachedTable.Loader<V> loader(CachedTable.Weigher<V> weigher) {
        return new CachedTable.Loader<>(weigher, new SavedValues(), cacheBytes);
    }

    @Override
    final S initial() throws IOException {
        return read(store, 0);
    }

    @Override
    final void close() {
        generation.incrementAndGet();
    }

    @Override
    final @Nullable UnaryOperator<S> eviction(S applied) {
        CachedTable.Eviction eviction =
                table(applied).planEviction(table(checkpoint().state()), cacheBytes);
        return eviction.names().isEmpty()
                ? null
                : state -> withTable(state, table(state).evict(eviction));
    }

    /** Removes the applied index first and writes it last, so that after a crash the restore starts again. */
    @Override
    final S restore(SnapshotSource snapshot, long index) throws IOException {
        byte[] prefix = StateKeys.group(group);
        byte[] appliedKey = StateKeys.applied(group);
        StagedRows applied = new StagedRows(Family.META);
        RowCodec.decode(snapshot, prefix, (key, value) -> {
            if (Arrays.equals(key, appliedKey)) {
                applied.add(key, value);
            }
        });
        requireIndex(applied, index);

        generation.incrementAndGet();
        BatchWriter writer = new BatchWriter(store);
        clear(writer.batch());
        RowCodec.decode(snapshot, prefix, (key, value) -> {
            if (!Arrays.equals(key, appliedKey)) {
                writer.put(Family.META, key, value);
            }
        });
        store.write(writer.batch().put(Family.META, appliedKey, StateKeys.value(index)));
        return read(store, index);
    }

    private final class SavedValues implements CachedTable.Storage<V> {
        private final long validIn = generation.get();

        @Override
        public @Nullable V get(String name) {
            return read(name, /* isSummary= */ false);
        }

        @Override
        public @Nullable V getSummary(String name) {
            return read(name, /* isSummary= */ true);
        }

        private @Nullable V read(String name, boolean isSummary) {
            try {
                V value = isSummary ? readSummary(store, name) : readValue(store, name);
                requireValid();
                return value;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public List<String> namesAfter(String name, int limit) {
            try {
                List<String> names = readNames(store, name, limit);
                requireValid();
                return names;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Only a read that has outlived its leader can fail here. */
        private void requireValid() {
            if (generation.get() != validIn) {
                throw new CompletionException(new FailureException(
                        ErrorReason.NO_LEADER, "the coordinator has moved during the read; retry"));
            }
        }
    }
}
