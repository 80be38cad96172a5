package dev.balsa.broker.queue.state;

import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.broker.replication.store.StateKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The encoded {@link QueueStates} of a partition, or the changes to them. Immutable.
 *
 * @param states by queue id; a value is empty in a change that removes the queue
 * @param lostOffset 0, unless this replica has lost its state. It may then be wrong about which records before this
 *     offset are finished.
 */
public record SavedQueues(SortedMap<Long, byte[]> states, long lostOffset) {
    public static final SavedQueues NONE = new SavedQueues(Collections.emptySortedMap(), 0);

    private static final int STATES_TAG = 18;
    private static final int LOST_TAG = 19;

    /** @throws IllegalArgumentException if the lost offset is malformed */
    public static SavedQueues of(SavedState saved) {
        SortedMap<Long, byte[]> states = new TreeMap<>();
        saved.table(STATES_TAG).forEach(row -> states.put(row.key(), row.value()));
        return new SavedQueues(
                states,
                saved.table(LOST_TAG)
                        .mapToLong(row -> number(row.value()))
                        .findFirst()
                        .orElse(0));
    }

    private static long number(byte[] bytes) {
        if (bytes.length != Long.BYTES) {
            throw new IllegalArgumentException("the lost offset of queues cannot have " + bytes.length + " bytes");
        }
        return ByteBuffer.wrap(bytes).getLong();
    }

    public List<StateRow> toRows() {
        return changesSince(0);
    }

    /** Returns the rows of the queues, and that of the lost offset if it differs from the saved one. */
    List<StateRow> changesSince(long savedLostOffset) {
        List<StateRow> rows = new ArrayList<>();
        states.forEach((id, state) ->
                rows.add(state.length == 0 ? StateRow.removal(STATES_TAG, id) : StateRow.of(STATES_TAG, id, state)));
        if (lostOffset != savedLostOffset) {
            rows.add(StateRow.of(LOST_TAG, 0, StateKeys.value(lostOffset)));
        }
        return rows;
    }

    /** Truncates the state at this offset, because a forced recovery reuses the offsets from there. */
    SavedQueues truncatedTo(long endOffset) {
        return new SavedQueues(map(row -> QueueStates.truncated(row, endOffset)), Math.min(lostOffset, endOffset));
    }

    /** Returns the state for a restored cluster, in which no earlier delivery can be acknowledged. */
    public SavedQueues withoutLocks() {
        return new SavedQueues(map(QueueStates::withoutLocks), lostOffset);
    }

    private SortedMap<Long, byte[]> map(UnaryOperator<byte[]> change) {
        SortedMap<Long, byte[]> changed = new TreeMap<>(states);
        changed.replaceAll((_, state) -> change.apply(state));
        return changed;
    }
}
