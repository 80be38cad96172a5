package dev.balsa.broker.partition.compaction;

import dev.balsa.common.record.RecordCursor;

/**
 * Maps each key of a dirty range to the position of its latest record, in a table of fixed size. A slot holds 96 bits
 * of the key's hash instead of the key. Not thread-safe.
 */
final class KeyMap {
    static final int SLOT_BYTES = 2 * Long.BYTES;
    static final int ABSENT = -1;

    private static final double MAX_LOAD = 0.8;
    private static final long POSITION_MASK = 0xFFFF_FFFFL;

    private final SipHash hash;
    private final int slots;
    private final int capacity;

    /** Per slot: 64 bits of the hash, then 32 more and the position plus one. An empty slot is 0. */
    private final long[] table;

    private int size;

    /** @param maxKeys the table is smaller than {@code maxBytes} if that suffices for this many keys */
    KeyMap(SipHash hash, long maxKeys, int maxBytes) {
        this.hash = hash;
        this.slots = Math.clamp(2 * Math.min(maxKeys, Integer.MAX_VALUE), 2, Math.max(2, maxBytes / SLOT_BYTES));
        this.capacity = (int) (slots * MAX_LOAD);
        this.table = new long[2 * slots];
    }

    long heapBytes() {
        return (long) slots * SLOT_BYTES;
    }

    boolean isFull() {
        return size >= capacity;
    }

    /** Records the key's latest position and returns the previous one, or {@link #ABSENT}. The map must not be full. */
    int put(RecordCursor record, int position) {
        int slot = find(record);
        int previous = (int) table[slot + 1] - 1;
        table[slot] = hash.first();
        table[slot + 1] = (hash.second() & ~POSITION_MASK) | (position + 1);
        if (previous == ABSENT) {
            size++;
        }
        return previous;
    }

    boolean contains(RecordCursor record) {
        return size > 0 && table[find(record) + 1] != 0;
    }

    /** Returns the array index of the key's slot, or of the empty slot that it would take. */
    private int find(RecordCursor record) {
        hash.hash(record.array(), record.keyStart(), record.keyBytes());
        long first = hash.first();
        long second = hash.second() & ~POSITION_MASK;
        int at = 2 * (int) (((hash.second() & POSITION_MASK) * slots) >>> Integer.SIZE);
        while (table[at + 1] != 0 && (table[at] != first || (table[at + 1] & ~POSITION_MASK) != second)) {
            at = at + 2 == table.length ? 0 : at + 2;
        }
        return at;
    }
}
