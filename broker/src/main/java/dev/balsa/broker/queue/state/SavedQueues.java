package dev.balsa.broker.queue.state;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The encoded {@link QueueStates} of a partition, or the changes to them. Immutable.
 *
 * @param lostOffset 0, unless this replica has lost its state. It may then be wrong about which records before this
 *     offset are finished.
 */
public record SavedQueues(List<Row> rows, long lostOffset) {
    public static final SavedQueues NONE = new SavedQueues(List.of(), 0);

    /** @param state empty in a change that removes the queue */
    public record Row(long queueId, ByteString state) {
        byte[] encode() {
            return ByteBuffer.allocate(Long.BYTES + state.size())
                    .putLong(queueId)
                    .put(state.asReadOnlyByteBuffer())
                    .array();
        }

        /** @throws IllegalArgumentException if the row is malformed */
        static Row decode(byte[] bytes) {
            Row row = new Row(number(bytes), ByteString.copyFrom(bytes, Long.BYTES, bytes.length - Long.BYTES));
            var _ = QueueStates.of(Map.of(row.queueId, row.state.toByteArray()));
            return row;
        }
    }

    public SavedQueues {
        rows = List.copyOf(rows);
    }

    static SavedQueues of(SortedMap<Long, byte[]> rows, long lostOffset) {
        return new SavedQueues(
                rows.entrySet().stream()
                        .map(row -> new Row(row.getKey(), ByteString.copyFrom(row.getValue())))
                        .toList(),
                lostOffset);
    }

    /** @throws IllegalArgumentException if the bytes do not start with a number */
    static long number(byte[] bytes) {
        if (bytes.length < Long.BYTES) {
            throw new IllegalArgumentException("a row of the queue state cannot have " + bytes.length + " bytes");
        }
        return ByteBuffer.wrap(bytes).getLong();
    }

    QueueStates decode() {
        return QueueStates.of(map(UnaryOperator.identity()));
    }

    /** Truncates the state at this offset, because a forced recovery reuses the offsets from there. */
    SavedQueues truncatedTo(long endOffset) {
        return of(map(row -> QueueStates.truncated(row, endOffset)), Math.min(lostOffset, endOffset));
    }

    SavedQueues withoutLocks() {
        return of(map(QueueStates::withoutLocks), lostOffset);
    }

    private SortedMap<Long, byte[]> map(UnaryOperator<byte[]> change) {
        SortedMap<Long, byte[]> changed = new TreeMap<>();
        rows.forEach(row -> changed.put(row.queueId, change.apply(row.state.toByteArray())));
        return changed;
    }
}
