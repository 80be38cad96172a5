package dev.balsa.broker.testing;

import dev.balsa.broker.partition.producerstate.AbortedChunk;
import dev.balsa.broker.partition.producerstate.ProducerState;
import dev.balsa.broker.partition.producerstate.ProducerStateStore;
import dev.balsa.broker.partition.producerstate.TransactionState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Producer state kept as bytes, so that what is loaded has been encoded and decoded. */
public final class MemoryProducerStates implements ProducerStateStore {
    private static final class Stored {
        private final TreeMap<Long, byte[]> producers = new TreeMap<>();
        private final TreeMap<Long, byte[]> transactions = new TreeMap<>();
        private final TreeMap<Long, byte[]> aborted = new TreeMap<>();
        private long appliedIndex;
    }

    private final Map<RaftGroupId, Stored> groups = new HashMap<>();
    private final Map<RaftGroupId, Long> durable = new HashMap<>();
    private final Map<RaftGroupId, SnapshotChunk> staged = new HashMap<>();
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
    public Saved load(RaftGroupId group) {
        Stored stored = groups.get(group);
        return stored == null
                ? Saved.NONE
                : new Saved(
                        stored.appliedIndex,
                        stored.producers.values().stream()
                                .map(ProducerState::decode)
                                .toList(),
                        stored.transactions.values().stream()
                                .map(TransactionState::decode)
                                .toList(),
                        stored.aborted.values().stream()
                                .map(AbortedChunk::decode)
                                .toList());
    }

    @Override
    public void save(RaftGroupId group, Change change, Runnable whenSaved) {
        saves++;
        Stored stored = groups.computeIfAbsent(group, ignored -> new Stored());
        stored.appliedIndex = change.appliedIndex();
        change.producers().removed().forEach(stored.producers::remove);
        change.producers().written().forEach(state -> stored.producers.put(state.producerId(), state.encode()));
        change.transactions().removed().forEach(stored.transactions::remove);
        change.transactions().written().forEach(state -> stored.transactions.put(state.producerId(), state.encode()));
        change.aborted().removed().forEach(stored.aborted::remove);
        change.aborted().written().forEach(chunk -> stored.aborted.put(chunk.key(), chunk.encode()));
        if (holding) {
            held.add(whenSaved);
        } else {
            whenSaved.run();
        }
    }

    @Override
    public long durableIndex(RaftGroupId group) {
        return durable.getOrDefault(group, 0L);
    }

    @Override
    public void flushSoon(RaftGroupId group) {
        groups.forEach((id, stored) -> durable.put(id, stored.appliedIndex));
    }

    @Override
    public void stage(RaftGroupId group, SnapshotChunk chunk) {
        staged.put(group, chunk);
    }

    @Override
    public byte @Nullable [] staged(RaftGroupId group, EntryId snapshotId) {
        SnapshotChunk chunk = staged.get(group);
        return chunk != null && chunk.metadata().id().equals(snapshotId) ? chunk.bytes() : null;
    }

    @Override
    public void replace(RaftGroupId group, Saved state) {
        staged.remove(group);
        groups.remove(group);
        save(group, state.asChange(), () -> {});
        flushSoon(group);
    }

    @Override
    public void replaceLater(RaftGroupId group, Saved state, Runnable whenDurable) {
        replace(group, state);
        whenDurable.run();
    }

    @Override
    public void delete(RaftGroupId group) {
        groups.remove(group);
    }
}
