package dev.balsa.broker.queue.leader;

import dev.balsa.broker.queue.state.RecordStatus;
import dev.balsa.common.record.IndexedBatch;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which unfinished records are first of their key. Keys are known by a hash; a collision only orders two keys as
 * one.
 */
final class KeyOrder {
    static final int RECORD_BYTES = 280;

    private static final class Key {
        final long hash;
        final ArrayDeque<Keyed> records = new ArrayDeque<>(1);
        /** Later records can be locked too, if they were delivered before the order was turned on. */
        int locks;

        Key(long hash) {
            this.hash = hash;
        }
    }

    private static final class Keyed {
        final long offset;
        final Key key;

        @Nullable
        RecordStatus status;

        Keyed(long offset, Key key) {
            this.offset = offset;
            this.key = key;
        }
    }

    private final NavigableMap<Long, Keyed> records = new TreeMap<>();
    private final Map<Long, Key> keys = new HashMap<>();
    private final NavigableSet<Long> ready = new TreeSet<>();
    /** Locked records that were deleted before their key was read. Any record may have their key. */
    private final NavigableSet<Long> unknown = new TreeSet<>();

    private long endOffset;
    private int blocked;

    /** All unfinished records before this offset have been added. */
    long endOffset() {
        return endOffset;
    }

    void add(long offset, long keyHash, RecordStatus status) {
        Key key = keyHash == IndexedBatch.NO_KEY ? new Key(keyHash) : keys.computeIfAbsent(keyHash, Key::new);
        Keyed record = new Keyed(offset, key);
        blocked += key.records.isEmpty() ? 0 : 1;
        key.records.add(record);
        records.put(offset, record);
        endOffset = offset + 1;
        set(record, status);
    }

    void addDeleted(long offset, RecordStatus status) {
        add(offset, IndexedBatch.NO_KEY, status);
        if (status == RecordStatus.ACQUIRED) {
            unknown.add(offset);
        }
    }

    /** @param status null if the records are finished */
    void update(long fromOffset, long toOffset, @Nullable RecordStatus status) {
        Map<Long, Keyed> affected = records.subMap(fromOffset, toOffset);
        affected.values().forEach(record -> set(record, status));
        if (status == null) {
            affected.clear();
        }
    }

    private void set(Keyed record, @Nullable RecordStatus status) {
        Key key = record.key;
        ready.remove(key.records.getFirst().offset);
        unknown.remove(record.offset);
        key.locks += (status == RecordStatus.ACQUIRED ? 1 : 0) - (record.status == RecordStatus.ACQUIRED ? 1 : 0);
        record.status = status;
        if (status == null) {
            key.records.remove(record);
            blocked -= key.records.isEmpty() ? 0 : 1;
        }
        Keyed first = key.records.peek();
        if (first == null) {
            keys.remove(key.hash);
        } else if (first.status == RecordStatus.AVAILABLE && key.locks == 0) {
            ready.add(first.offset);
        }
    }

    /** The offsets that may be delivered, unless there is an {@link #unknownLock}. */
    NavigableSet<Long> ready() {
        return ready;
    }

    OptionalLong unknownLock() {
        return unknown.isEmpty() ? OptionalLong.empty() : OptionalLong.of(unknown.first());
    }

    int blocked() {
        return blocked;
    }

    int size() {
        return records.size();
    }

    long heapBytes() {
        return (long) RECORD_BYTES * records.size();
    }

    /** Names the key by an offset, since those who monitor a queue need not be allowed to read it. */
    String describeHottestKey() {
        Keyed first = Collections.max(records.values(), Comparator.comparingInt(record -> record.key.records.size()));
        return first.key.records.size() + " have the key of the record at offset " + first.offset;
    }
}
