package dev.balsa.raft.log;

import dev.balsa.raft.Check;
import org.jspecify.annotations.Nullable;

/** A ring buffer of the contiguous in-memory entries, with constant-time access by index. */
final class EntryWindow {
    private static final int MIN_CAPACITY = 16;

    // The capacity is a power of two, so that positions wrap with a mask.
    private @Nullable Entry[] ring = new @Nullable Entry[MIN_CAPACITY];
    private int head;
    private int size;
    private long firstIndex;

    /** @param firstIndex index the next entry will have */
    EntryWindow(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    /** Index of the oldest entry, or the index the next one will have if there is none. */
    long firstIndex() {
        return firstIndex;
    }

    int size() {
        return size;
    }

    boolean contains(long index) {
        return index >= firstIndex && index < firstIndex + size;
    }

    Entry get(long index) {
        Check.that(
                contains(index),
                "entry {} is not in memory, which holds the entries {} to {}",
                index,
                firstIndex,
                firstIndex + size - 1);
        Entry entry = ring[position((int) (index - firstIndex))];
        if (entry == null) {
            throw new IllegalStateException("no entry at " + index);
        }
        return entry;
    }

    void append(Entry entry) {
        Check.that(
                entry.index() == firstIndex + size,
                "entry index is not contiguous: found {}, expected {}",
                entry.index(),
                firstIndex + size);
        if (size == ring.length) {
            resize(ring.length * 2);
        }
        ring[position(size)] = entry;
        size++;
    }

    /** Removes this entry and all after it. */
    void truncateFrom(long index) {
        Check.that(
                index >= firstIndex,
                "cannot truncate from index {}: the first entry in memory is {}",
                index,
                firstIndex);
        while (firstIndex + size > index) {
            size--;
            ring[position(size)] = null;
        }
        shrink();
    }

    void removeFirst() {
        Check.that(size > 0, "entry {} cannot be evicted: no entry is in memory", firstIndex);
        ring[head] = null;
        head = (head + 1) & (ring.length - 1);
        size--;
        firstIndex++;
        shrink();
    }

    /** Removes all entries and continues at {@code nextIndex}. */
    void reset(long nextIndex) {
        ring = new @Nullable Entry[MIN_CAPACITY];
        head = 0;
        size = 0;
        firstIndex = nextIndex;
    }

    private int position(int offset) {
        return (head + offset) & (ring.length - 1);
    }

    /** Releases peak capacity, since a broker may host a thousand idle replicas. */
    private void shrink() {
        if (ring.length > MIN_CAPACITY && size < ring.length / 4) {
            resize(ring.length / 2);
        }
    }

    private void resize(int capacity) {
        @Nullable Entry[] resized = new @Nullable Entry[capacity];
        for (int i = 0; i < size; i++) {
            resized[i] = ring[position(i)];
        }
        ring = resized;
        head = 0;
    }
}
