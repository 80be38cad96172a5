package dev.balsa.broker.partition.state;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves one partition's state between the heap and the store: saves it periodically, with at most one write in flight,
 * evicts producers when the broker's budget is exceeded, and removes expired ones. Event loop only, unless noted.
 */
public final class PartitionStateSaver {
    /** Replaying fewer entries after a crash costs less than saving them in every interval. */
    private static final int FEW_ENTRIES = 64;

    private static final int MAX_DEFERRED_INTERVALS = 6;
    private static final int STAGGER_SLOTS = 20;

    private final RaftGroupId group;
    private final PartitionState state;
    private final CommittedProducers producers;
    private final PartitionStateStore store;
    private final ProducerBudget budget;
    private final ProducerBudget.Share share;
    private final Executor loop;
    private long savedIndex;
    private boolean hasTicked;
    private long tickNanos;
    private long savedNanos;
    private long appliedNanos;
    private volatile boolean saving;
    private boolean isSaveDue;
    private boolean isHalted;
    private long replacedIndex;
    private volatile long oldestMs;
    private volatile boolean isInstalling;

    public PartitionStateSaver(
            RaftGroupId group, PartitionState state, PartitionStateStore store, ProducerBudget budget, Executor loop) {
        this.group = group;
        this.state = state;
        this.producers = state.producers();
        this.store = store;
        this.budget = budget;
        this.share = budget.new Share();
        this.loop = loop;
        this.savedIndex = state.appliedIndex();
        producers.owners().countIn(budget.rowShares());
        evict();
    }

    /** Suspends saves until {@link #onSnapshotInstalled}, since they would land on the snapshot's rows. Thread-safe. */
    void onInstallStarted() {
        isInstalling = true;
    }

    /** The installed state is already stored. */
    public void onSnapshotInstalled() {
        isInstalling = false;
        savedIndex = state.appliedIndex();
        evict();
    }

    /** Releases the replica's share of the budget. */
    public void onHalt() {
        isHalted = true;
        producers.owners().dropTail();
        producers.owners().expire(Long.MAX_VALUE);
        publish();
    }

    public boolean hasUnsavedChanges() {
        return state.appliedIndex() != savedIndex || state.hasChanges();
    }

    /** Thread-safe. */
    public boolean isSaving() {
        return saving;
    }

    /**
     * Durably replaces the state with an older one. No save may be in flight.
     *
     * @param restore replaces the state in the heap
     */
    public CompletableFuture<Void> replace(SavedState older, Consumer<SavedState> restore) {
        CompletableFuture<Void> durable = new CompletableFuture<>();
        saving = true;
        replacedIndex = state.appliedIndex();
        savedIndex = older.appliedIndex();
        restore.accept(older);
        // Until the write is complete, the store has the rows that these replace.
        producers
                .rows()
                .markUnsaved(older.rows().stream()
                        .filter(row -> row.tag() == ProducerRow.TAG && row.isRemoval())
                        .map(StateRow::key)
                        .toList());
        store.replaceLater(
                group,
                older,
                () -> loop.execute(() -> {
                    saving = false;
                    replacedIndex = 0;
                    publish();
                    durable.complete(null);
                }));
        return durable;
    }

    /** The applied index of the state that is being {@link #replace replaced}, which a crash brings back; else 0. */
    public long replacedIndex() {
        return replacedIndex;
    }

    public void onApplied(long nowNanos, PartitionSettings settings) {
        tickNanos = nowNanos;
        appliedNanos = nowNanos;
        if (state.appliedIndex() - savedIndex >= settings.saveEveryEntries()) {
            save();
        }
        trim();
    }

    public void tick(long nowNanos, PartitionSettings settings) {
        tickNanos = nowNanos;
        if (!hasTicked) {
            // Delay the first save, or thousands of partitions would all write right after startup.
            hasTicked = true;
            savedNanos = nowNanos;
            appliedNanos = nowNanos;
        }
        boolean isGrowingSlowly =
                nowNanos - appliedNanos < settings.saveEveryNanos() && state.appliedIndex() - savedIndex < FEW_ENTRIES;
        if ((nowNanos - savedNanos) / (isGrowingSlowly ? MAX_DEFERRED_INTERVALS : 1) >= settings.saveEveryNanos()) {
            save();
        }
    }

    /** The time until {@link #tick} should save the changes so far, or {@link Long#MAX_VALUE}. At least 1. */
    public long nanosToSave(long nowNanos, PartitionSettings settings) {
        if (!hasUnsavedChanges()) {
            return Long.MAX_VALUE;
        }
        long intervalNanos = settings.saveEveryNanos();
        if (!maySave()) {
            return intervalNanos;
        }
        long deferredNanos = state.appliedIndex() - savedIndex < FEW_ENTRIES
                ? Math.clamp(appliedNanos - savedNanos, 0, (MAX_DEFERRED_INTERVALS - 1) * intervalNanos)
                : 0;
        // Partitions that are written together would otherwise all save in one tick.
        long staggerNanos = intervalNanos / 5 / STAGGER_SLOTS * Math.floorMod(group.value(), STAGGER_SLOTS);
        return Math.max(1, savedNanos - nowNanos + intervalNanos + deferredNanos + staggerNanos);
    }

    private boolean maySave() {
        return !saving && !isInstalling && !producers.rows().hasFailed();
    }

    /** Saves any changes, unless a save is in flight. */
    public void save() {
        if (!maySave() || !hasUnsavedChanges()) {
            return;
        }
        saving = true;
        isSaveDue = false;
        savedNanos = tickNanos;
        savedIndex = state.appliedIndex();
        store.save(group, state.takeChanges(), () -> loop.execute(this::onSaved));
    }

    private void onSaved() {
        saving = false;
        producers.rows().onSaved();
        trim();
    }

    /** Evicts what exceeds the replica's share, and saves the rows that cannot be evicted yet. */
    private void trim() {
        evict();
        if (!isHalted && (isSaveDue || (share.isOverShare() && producers.rows().hasChanges()))) {
            save();
        }
    }

    private void evict() {
        publish();
        if (share.isOverShare()) {
            producers.rows().evict(budget.allowedBytes());
            publish();
        }
    }

    private void publish() {
        share.set(
                isHalted ? 0 : producers.residentBytes(),
                isHalted ? 0 : producers.rows().count());
        oldestMs = isHalted
                ? Long.MAX_VALUE
                : Math.min(producers.rows().oldestMs(), producers.owners().oldestMs());
    }

    /** Makes an idle replica give up the heap that exceeds its share. Thread-safe. */
    void trimSoon() {
        if (share.isOverShare()) {
            loop.execute(this::trim);
        }
    }

    /** Whether any row may have been written before this time. Thread-safe. */
    boolean mayHaveRowsBefore(long timeMs) {
        return oldestMs < timeMs;
    }

    /**
     * Removes the rows that were last written before {@code cutoffMs}, one page at a time. Thread-safe.
     *
     * @param reader runs the reads of evicted rows
     */
    CompletableFuture<Void> expire(long cutoffMs, Executor reader) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            producers.rows().resetOldest();
            producers.owners().expire(cutoffMs);
            remove(producers.rows().resident(), cutoffMs);
            if (producers.rows().hasEvicted()) {
                reader.execute(() -> expireAfter(null, cutoffMs, reader, done));
            } else {
                done.complete(null);
            }
        });
        return done;
    }

    private void expireAfter(@Nullable ProducerRow last, long cutoffMs, Executor reader, CompletableFuture<Void> done) {
        List<ProducerRow> page;
        try {
            page = store.rows(group, last);
        } catch (IOException e) {
            loop.execute(() -> producers.rows().noteRetained(Long.MIN_VALUE));
            done.completeExceptionally(e);
            return;
        }
        loop.execute(() -> {
            remove(page, cutoffMs);
            if (page.isEmpty() || isHalted) {
                done.complete(null);
            } else {
                reader.execute(() -> expireAfter(page.getLast(), cutoffMs, reader, done));
            }
        });
    }

    private void remove(List<ProducerRow> candidates, long cutoffMs) {
        if (!isHalted) {
            long before = producers.rows().count();
            producers.expire(candidates, cutoffMs);
            // A quiescent replica has no tick that would save the removals.
            isSaveDue |= producers.rows().count() != before;
            trim();
        }
    }
}
