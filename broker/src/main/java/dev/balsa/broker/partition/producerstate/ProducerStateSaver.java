package dev.balsa.broker.partition.producerstate;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.raft.RaftGroupId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Periodically saves committed producer state, with at most one write in flight. Event loop only. */
public final class ProducerStateSaver {
    private final RaftGroupId group;
    private final CommittedProducers producers;
    private final ProducerStateStore store;
    private final Consumer<Runnable> loop;

    private long savedIndex;
    private boolean hasTicked;
    private long tickNanos;
    private long savedNanos;
    private boolean saving;
    private long replacedIndex;

    public ProducerStateSaver(
            RaftGroupId group, CommittedProducers producers, ProducerStateStore store, Consumer<Runnable> loop) {
        this.group = group;
        this.producers = producers;
        this.store = store;
        this.loop = loop;
        this.savedIndex = producers.appliedIndex();
    }

    /** The installed state is already stored. */
    public void onSnapshotInstalled() {
        savedIndex = producers.appliedIndex();
    }

    public boolean isSaving() {
        return saving;
    }

    /** Durably replaces the stored state. No save may be in flight, and the caller must restore this state next. */
    public CompletableFuture<Void> replace(ProducerStateStore.Saved state) {
        CompletableFuture<Void> durable = new CompletableFuture<>();
        saving = true;
        replacedIndex = producers.appliedIndex();
        savedIndex = state.appliedIndex();
        store.replaceLater(
                group,
                state,
                () -> loop.accept(() -> {
                    saving = false;
                    replacedIndex = 0;
                    durable.complete(null);
                }));
        return durable;
    }

    /** The applied index of the state that is being {@link #replace replaced}, which a crash brings back; else 0. */
    public long replacedIndex() {
        return replacedIndex;
    }

    public void onApplied(PartitionSettings settings) {
        if (producers.appliedIndex() - savedIndex >= settings.saveEveryEntries()) {
            save();
        }
    }

    public void tick(long nowNanos, PartitionSettings settings) {
        tickNanos = nowNanos;
        if (!hasTicked) {
            // Delay the first save, or thousands of partitions would all write right after startup.
            hasTicked = true;
            savedNanos = nowNanos;
        }
        if (nowNanos - savedNanos >= settings.saveEveryNanos()) {
            save();
        }
    }

    /** Saves any changes, unless a save is in flight. */
    public void save() {
        if (saving || (producers.appliedIndex() == savedIndex && !producers.hasChanges())) {
            return;
        }
        saving = true;
        savedNanos = tickNanos;
        savedIndex = producers.appliedIndex();
        store.save(group, producers.takeChange(), () -> loop.accept(() -> saving = false));
    }
}
