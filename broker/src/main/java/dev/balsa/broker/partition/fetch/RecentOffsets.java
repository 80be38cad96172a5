package dev.balsa.broker.partition.fetch;

/**
 * Maps offsets to Raft indexes for recently committed entries. Indexes are consecutive, so a ring buffer of end offsets
 * suffices. Event loop only.
 */
final class RecentOffsets {
    private static final int MIN_RETAINED_ENTRIES = 256;
    private static final int INITIAL_CAPACITY = 16;

    private long[] nextOffsets = new long[INITIAL_CAPACITY];
    private long firstIndex;
    private long startOffset;
    private int head;
    private int size;

    /** @param storedOffset entries below this offset are in segments and may be evicted */
    void add(long index, long baseOffset, long nextOffset, long storedOffset) {
        if (size == 0) {
            firstIndex = index;
            startOffset = baseOffset;
        } else if (index != firstIndex + size) {
            throw new IllegalStateException("entry " + index + " committed after " + (firstIndex + size - 1));
        }
        if (size == nextOffsets.length) {
            grow();
        }
        nextOffsets[(head + size) & (nextOffsets.length - 1)] = nextOffset;
        size++;
        evictStored(storedOffset);
    }

    /** Evicts all but the newest of the entries that are in segments. */
    void evictStored(long storedOffset) {
        while (size > MIN_RETAINED_ENTRIES && nextOffsets[head] <= storedOffset) {
            startOffset = nextOffsets[head];
            head = (head + 1) & (nextOffsets.length - 1);
            size--;
            firstIndex++;
        }
    }

    /** Empties the buffer, so that the next entry may have any index. */
    void clear() {
        head = 0;
        size = 0;
    }

    int size() {
        return size;
    }

    /** Returns the index of the entry containing {@code offset}, or -1 if it is evicted or uncommitted. */
    long indexOf(long offset) {
        if (offset < startOffset) {
            return -1;
        }
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (nextOffset(middle) > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low == size ? -1 : firstIndex + low;
    }

    private long nextOffset(int position) {
        return nextOffsets[(head + position) & (nextOffsets.length - 1)];
    }

    private void grow() {
        long[] larger = new long[nextOffsets.length * 2];
        int untilWrap = Math.min(size, nextOffsets.length - head);
        System.arraycopy(nextOffsets, head, larger, 0, untilWrap);
        System.arraycopy(nextOffsets, 0, larger, untilWrap, size - untilWrap);
        nextOffsets = larger;
        head = 0;
    }
}
