package dev.balsa.broker.partition.queuestate;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The committed state of all queues of a partition. Not thread-safe. */
public final class QueueStates {
    /** Applies the payload of a SHARE entry, which must be new to this state. */
    public void apply(ByteBuffer payload, long appendTimeMs) {}

    public boolean isEmpty() {
        return true;
    }

    public boolean hasChanges() {
        return false;
    }
    /** Returns and clears the rows that changed since the previous call. An empty array removes its row. */
    public SortedMap<Long, byte[]> takeChanges() {
        return new TreeMap<>();
    }
    /** Encodes each queue as a row, by queue id. */
    public SortedMap<Long, byte[]> capture() {
        return new TreeMap<>();
    }

    public static QueueStates of(Map<Long, byte[]> rows) {
        return new QueueStates();
    }
    /** Returns the row for a restored cluster. */
    public static byte[] withoutLocks(byte[] row) {
        return row;
    }
    /** Returns the row for a log that ends at this offset. */
    public static byte[] truncated(byte[] row, long endOffset) {
        return row;
    }
}
