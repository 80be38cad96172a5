package dev.balsa.broker.testing;

import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.partition.state.ProducerRow;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StoredPartitionStates;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.runtime.SnapshotReader;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The real producer store on memory. Its writes run inline, and the callbacks of saves can be delayed. */
public final class MemoryPartitionStates implements PartitionStateStore {
    private final StoredPartitionStates store =
            new StoredPartitionStates(new MemoryStateStore(), TestState.snapshots(), Runnable::run, problem -> {
                throw new AssertionError(problem);
            });
    private final List<Runnable> held = new ArrayList<>();
    private boolean holding;
    private int saves;

    /** Sets whether the completion callbacks of saves are delayed. */
    public void hold(boolean newHolding) {
        holding = newHolding;
        if (!holding) {
            List<Runnable> run = List.copyOf(held);
            held.clear();
            run.forEach(Runnable::run);
        }
    }

    public int saves() {
        return saves;
    }

    @Override
    public SavedState load(RaftGroupId group) {
        try {
            return store.load(group);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public @Nullable ProducerRow find(RaftGroupId group, long key) {
        return store.find(group, key);
    }

    @Override
    public List<ProducerRow> rows(RaftGroupId group, @Nullable ProducerRow last) throws IOException {
        return store.rows(group, last);
    }

    @Override
    public SnapshotReader openSnapshot(RaftGroupId group, SavedState resident) throws IOException {
        return store.openSnapshot(group, resident);
    }

    @Override
    public void save(RaftGroupId group, SavedState change, Runnable whenSaved) {
        saves++;
        store.save(group, change, holding ? () -> held.add(whenSaved) : whenSaved);
    }

    @Override
    public long durableIndex(RaftGroupId group) {
        return store.durableIndex(group);
    }

    @Override
    public void flushSoon(RaftGroupId group) {
        store.flushSoon(group);
        store.writeRequestedSnapshots();
    }

    @Override
    public void stage(RaftGroupId group, SnapshotChunk chunk) throws IOException {
        store.stage(group, chunk);
    }

    @Override
    public @Nullable SavedState staged(RaftGroupId group, EntryId snapshotId) throws IOException {
        return store.staged(group, snapshotId);
    }

    @Override
    public SavedState install(RaftGroupId group, EntryId snapshotId) throws IOException {
        return store.install(group, snapshotId);
    }

    @Override
    public void replace(RaftGroupId group, SavedState state) throws IOException {
        store.replace(group, state);
    }

    @Override
    public void replaceLater(RaftGroupId group, SavedState state, Runnable whenDurable) {
        store.replaceLater(group, state, whenDurable);
    }

    @Override
    public void delete(RaftGroupId group) throws IOException {
        store.delete(group);
    }
}
