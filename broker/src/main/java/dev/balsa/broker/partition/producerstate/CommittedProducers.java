package dev.balsa.broker.partition.producerstate;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent producer state derived from committed entries, identical on every replica. Does not validate batches;
 * that happens before the append. Evicts by count and by age, measured in entry append times because local clocks would
 * make replicas diverge.
 */
public final class CommittedProducers {
    private final int maxProducers;
    private final long expiryMs;

    /** Least recently written first; append times never decrease, so it is also the order of age. */
    private final LinkedHashMap<Long, ProducerState> producers = new LinkedHashMap<>();

    private final Set<Long> changed = new LinkedHashSet<>();
    private long appliedIndex;
    private long lastAppendTimeMs;

    public CommittedProducers(int maxProducers, long expiryMs, ProducerStateStore.Saved saved) {
        this.maxProducers = maxProducers;
        this.expiryMs = expiryMs;
        load(saved);
    }

    /** Replaces the state with a snapshot. */
    public void restore(ProducerStateStore.Saved saved) {
        producers.clear();
        changed.clear();
        load(saved);
    }

    private void load(ProducerStateStore.Saved saved) {
        appliedIndex = saved.appliedIndex();
        saved.producers().stream()
                .sorted(Comparator.comparingLong(state -> state.last().index()))
                .forEach(state -> {
                    producers.put(state.producerId(), state);
                    lastAppendTimeMs = state.last().appendTimeMs();
                });
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the producer's state, or null if it is unknown or expired. */
    @Nullable
    public ProducerState find(long producerId) {
        ProducerState state = producers.get(producerId);
        return state == null || hasExpired(state) ? null : state;
    }

    Collection<ProducerState> all() {
        return List.copyOf(producers.values());
    }

    /** Applies an entry without a producer id, which only advances the index and time. */
    public void apply(long index, long appendTimeMs) {
        if (isNew(index)) {
            advance(index, appendTimeMs);
        }
    }

    /** Applies an idempotent batch. Skips entries that are redelivered after a restart. */
    public void apply(long producerId, int epoch, WrittenBatch batch) {
        if (!isNew(batch.index())) {
            return;
        }
        advance(batch.index(), batch.appendTimeMs());
        ProducerState before = producers.remove(producerId);
        List<WrittenBatch> batches = new ArrayList<>(ProducerState.MAX_BATCHES);
        if (before != null && before.epoch() == epoch) {
            int kept = Math.min(before.batches().size(), ProducerState.MAX_BATCHES - 1);
            batches.addAll(before.batches()
                    .subList(before.batches().size() - kept, before.batches().size()));
        }
        batches.add(batch);
        producers.put(producerId, new ProducerState(producerId, epoch, batches));
        changed.add(producerId);
        while (producers.size() > maxProducers) {
            evictEldest();
        }
    }

    boolean hasChanges() {
        return !changed.isEmpty();
    }

    /** Returns and clears the changes since the previous call. */
    ProducerStateStore.Change takeChange() {
        List<ProducerState> written = new ArrayList<>();
        List<Long> removed = new ArrayList<>();
        for (Long producerId : changed) {
            ProducerState state = producers.get(producerId);
            if (state == null) {
                removed.add(producerId);
            } else {
                written.add(state);
            }
        }
        changed.clear();
        return new ProducerStateStore.Change(appliedIndex, written, removed);
    }

    private boolean isNew(long index) {
        return index > appliedIndex;
    }

    private void advance(long index, long appendTimeMs) {
        appliedIndex = index;
        lastAppendTimeMs = appendTimeMs;
        while (!producers.isEmpty() && hasExpired(producers.firstEntry().getValue())) {
            evictEldest();
        }
    }

    private boolean hasExpired(ProducerState state) {
        return lastAppendTimeMs - state.last().appendTimeMs() > expiryMs;
    }

    private void evictEldest() {
        changed.add(producers.pollFirstEntry().getKey());
    }
}
