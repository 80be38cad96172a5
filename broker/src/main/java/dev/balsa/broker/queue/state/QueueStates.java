package dev.balsa.broker.queue.state;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The committed state of all queues of a partition. Malformed bytes cause an {@link IllegalArgumentException}. Not
 * thread-safe.
 */
public final class QueueStates {
    private final SortedMap<Long, QueueState> queues = new TreeMap<>();
    private final Set<Long> changed = new TreeSet<>();
    private long heapBytes;

    /** Decodes the result of {@link #capture}. */
    public static QueueStates of(Map<Long, byte[]> rows) {
        QueueStates states = new QueueStates();
        rows.forEach((id, row) -> states.queues.put(id, QueueState.decode(row)));
        states.heapBytes =
                states.queues.values().stream().mapToLong(QueueState::heapBytes).sum();
        return states;
    }

    /** Applies the payload of a QUEUE entry, which must be new to this state. */
    public void apply(ByteBuffer payload) {
        ChangeReader in = new ChangeReader(payload);
        while (in.hasMore()) {
            QueueChange change = in.change();
            apply(in.queueId(), change);
        }
    }

    private void apply(long id, QueueChange change) {
        QueueState state = queues.get(id);
        if (state != null) {
            heapBytes -= state.heapBytes();
        } else if (change instanceof QueueChange.Reset
                || change instanceof QueueChange.Put
                || change instanceof QueueChange.Finish) {
            // A replica that has lost its state misses the Reset, but replays every change to the records in its
            // segments.
            state = new QueueState(change instanceof QueueChange.Finish finish ? finish.firstOffset() : 0);
            queues.put(id, state);
        } else {
            return;
        }
        changed.add(id);
        if (change instanceof QueueChange.Drop) {
            queues.remove(id);
        } else {
            state.apply(change);
            heapBytes += state.heapBytes();
        }
    }

    /** The result must not be modified. */
    public @Nullable QueueState find(long queueId) {
        return queues.get(queueId);
    }

    public List<Long> ids() {
        return List.copyOf(queues.keySet());
    }

    public boolean isEmpty() {
        return queues.isEmpty();
    }

    public long heapBytes() {
        return heapBytes;
    }

    boolean hasChanges() {
        return !changed.isEmpty();
    }

    /** Returns and clears the rows that changed since the previous call. An empty array removes its row. */
    public SortedMap<Long, byte[]> takeChanges() {
        SortedMap<Long, byte[]> rows = encode(changed);
        changed.clear();
        return rows;
    }

    /** Encodes each queue as a row, by queue id. */
    SortedMap<Long, byte[]> capture() {
        return encode(queues.keySet());
    }

    private SortedMap<Long, byte[]> encode(Set<Long> ids) {
        SortedMap<Long, byte[]> rows = new TreeMap<>();
        for (long id : ids) {
            QueueState state = queues.get(id);
            rows.put(id, state == null ? new byte[0] : state.encode());
        }
        return rows;
    }

    /** Returns the row for a restored cluster, in which no earlier delivery can be acknowledged. */
    static byte[] withoutLocks(byte[] row) {
        QueueState state = QueueState.decode(row);
        for (RecordRange range : state.ranges()) {
            if (range.lastLock() != null) {
                state.apply(new QueueChange.Put(range.in(RecordRange.Available.INTERRUPTED)));
            }
        }
        state.apply(new QueueChange.Forget(0));
        return state.encode();
    }

    /** Returns the row for a log that ends at this offset. */
    static byte[] truncated(byte[] row, long endOffset) {
        QueueState state = QueueState.decode(row);
        state.apply(new QueueChange.Truncate(endOffset));
        return state.encode();
    }
}
