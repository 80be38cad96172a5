package dev.balsa.broker.partition.state;

import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The producer rows of one partition. The most recently written are in the heap. The others are evicted once they are
 * saved, and a lookup reads them from the store, which may block briefly. Event loop only.
 */
final class ProducerRows {
    private static final int TOMBSTONE_BYTES = 96;

    /**
     * @param row null for a removal, which hides the saved row
     * @param save the number of the save that includes this slot
     */
    private record Slot(@Nullable ProducerRow row, long save) {
        int sizeBytes() {
            return row == null ? TOMBSTONE_BYTES : row.sizeBytes();
        }
    }

    private final PartitionStateStore store;
    private final RaftGroupId group;
    /** Least recently written first, and so in the order of their saves. */
    private final LinkedHashMap<Long, Slot> slots = new LinkedHashMap<>();

    private List<Long> removalsInSave = List.of();
    private long nextSave = 1;
    private long completedSave;
    private long count;
    private long residentBytes;
    private boolean hasEvicted;
    private boolean hasFailed;
    private long oldestMs = Long.MAX_VALUE;

    ProducerRows(PartitionStateStore store, RaftGroupId group) {
        this.store = store;
        this.group = group;
    }

    /** Replaces all rows with saved ones. */
    void restore(List<ProducerRow> saved, long evictedRows) {
        slots.clear();
        residentBytes = 0;
        hasEvicted = evictedRows > 0;
        oldestMs = hasEvicted ? Long.MIN_VALUE : Long.MAX_VALUE;
        count = evictedRows + saved.size();
        saved.stream()
                .sorted(Comparator.comparingLong(ProducerRow::index))
                .forEach(row -> set(row.key(), new Slot(row, 0)));
    }

    /** Treats the rows in the heap as unsaved, and hides the saved rows with these keys. */
    void markUnsaved(List<Long> removedKeys) {
        slots.replaceAll((_, slot) -> new Slot(slot.row(), nextSave));
        removedKeys.forEach(key -> set(key, new Slot(null, nextSave)));
    }

    @Nullable
    ProducerRow find(long key) {
        Slot slot = slots.get(key);
        if (slot != null || !hasEvicted) {
            return slot == null ? null : slot.row();
        }
        try {
            return store.find(group, key);
        } catch (UncheckedIOException e) {
            hasFailed = true;
            throw e;
        }
    }

    /** Returns the keys of the evicted rows that entries after this index have written. Reads all rows, and blocks. */
    List<Long> evictedKeysAfter(long index) throws IOException {
        List<Long> keys = new ArrayList<>();
        List<ProducerRow> page = hasEvicted ? store.rows(group, null) : List.of();
        for (; !page.isEmpty(); page = store.rows(group, page.getLast())) {
            page.stream().filter(row -> row.index() > index).forEach(row -> keys.add(row.key()));
        }
        return keys;
    }

    /** Whether a lookup has failed, which may have left an entry half applied. */
    boolean hasFailed() {
        return hasFailed;
    }

    /** @param before the result of {@link #find} */
    void put(@Nullable ProducerRow before, ProducerRow row) {
        count += before == null ? 1 : 0;
        set(row.key(), new Slot(row, nextSave));
    }

    /** The row must exist. */
    void remove(long key) {
        count = Math.max(0, count - 1);
        set(key, new Slot(null, nextSave));
    }

    private void set(long key, Slot slot) {
        Slot old = slots.putLast(key, slot);
        residentBytes += slot.sizeBytes() - (old == null ? 0 : old.sizeBytes());
        if (slot.row() != null) {
            noteRetained(slot.row().appendTimeMs());
        }
    }

    List<ProducerRow> resident() {
        return slots.values().stream()
                .flatMap(slot -> Stream.ofNullable(slot.row()))
                .toList();
    }

    @Nullable
    ProducerRow findResident(long key) {
        Slot slot = slots.get(key);
        return slot == null ? null : slot.row();
    }

    /** The rows in the heap, lazily. */
    Iterator<ProducerRow> newestFirst() {
        return slots.reversed().values().stream()
                .flatMap(slot -> Stream.ofNullable(slot.row()))
                .iterator();
    }

    long count() {
        return count;
    }

    long residentBytes() {
        return residentBytes;
    }

    /** Whether the store may have rows that the heap lacks. */
    boolean hasEvicted() {
        return hasEvicted;
    }

    /** No row is older than this. */
    long oldestMs() {
        return oldestMs;
    }

    /** Starts to compute {@link #oldestMs} again. The caller passes every row to {@link #noteRetained}. */
    void resetOldest() {
        oldestMs = Long.MAX_VALUE;
    }

    void noteRetained(long appendTimeMs) {
        oldestMs = Math.min(oldestMs, appendTimeMs);
    }

    boolean hasChanges() {
        return !slots.isEmpty() && slots.lastEntry().getValue().save() == nextSave;
    }

    /** Starts a save, and returns the changes since the previous one, which must be complete. */
    List<StateRow> takeChanges() {
        List<StateRow> changes = new ArrayList<>();
        List<Long> removed = new ArrayList<>();
        for (Map.Entry<Long, Slot> entry : slots.reversed().entrySet()) {
            Slot slot = entry.getValue();
            if (slot.save() != nextSave) {
                break;
            } else if (slot.row() == null) {
                removed.add(entry.getKey());
                changes.add(StateRow.removal(ProducerRow.TAG, entry.getKey()));
            } else {
                changes.add(slot.row().toRow());
            }
        }
        nextSave++;
        removalsInSave = removed;
        return changes;
    }

    /** The store has the result of the last {@link #takeChanges}. */
    void onSaved() {
        completedSave = nextSave - 1;
        for (Long key : removalsInSave) {
            if (slots.remove(key, new Slot(null, completedSave))) {
                residentBytes -= TOMBSTONE_BYTES;
            }
        }
        removalsInSave = List.of();
    }

    /** Evicts saved rows, least recently written first, until at most this much heap is used. */
    void evict(long targetBytes) {
        while (residentBytes > targetBytes
                && !slots.isEmpty()
                && slots.firstEntry().getValue().save() <= completedSave) {
            residentBytes -= slots.pollFirstEntry().getValue().sizeBytes();
            hasEvicted = true;
        }
    }
}
