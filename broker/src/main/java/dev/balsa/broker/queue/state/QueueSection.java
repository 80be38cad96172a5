package dev.balsa.broker.queue.state;

import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.broker.partition.state.StateSection;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The section of a partition's state with its queues. */
public final class QueueSection implements StateSection {
    /** Null until it is needed, since most partitions have no queue. */
    private @Nullable QueueStates queues;

    private long lostOffset;
    private long savedLostOffset;

    /** The result is replaced when a snapshot is restored. */
    public QueueStates queues() {
        if (queues == null) {
            queues = new QueueStates();
        }
        return queues;
    }

    /** Whether any queue has state in this partition. */
    public boolean hasQueues() {
        return queues != null && !queues.isEmpty();
    }

    /** As {@link SavedQueues#lostOffset}. */
    public long lostOffset() {
        return lostOffset;
    }

    /** Call it once the loss affects no queue. */
    public void forgetLoss() {
        lostOffset = 0;
    }

    public SavedQueues encode() {
        return new SavedQueues(queues == null ? Collections.emptySortedMap() : queues.capture(), lostOffset);
    }

    @Override
    public void apply(Entry entry) {
        if (entry.kind() == QueuePayload.KIND) {
            ByteBuffer changes = EntryFrame.payload(entry);
            if (changes.hasRemaining()) {
                queues().apply(changes);
            } else {
                // A restore has emptied the entry, and the state that covered it is gone.
                lostOffset = Math.max(lostOffset, EntryFrame.baseOffset(entry));
            }
        } else if (ControlPayload.logStart(entry) >= lostOffset) {
            forgetLoss();
        }
    }

    @Override
    public boolean hasChanges() {
        return lostOffset != savedLostOffset || (queues != null && queues.hasChanges());
    }

    @Override
    public List<StateRow> takeChanges() {
        List<StateRow> changes = hasChanges()
                ? new SavedQueues(queues().takeChanges(), lostOffset).changesSince(savedLostOffset)
                : List.of();
        savedLostOffset = lostOffset;
        return changes;
    }

    @Override
    public List<StateRow> capture() {
        return encode().toRows();
    }

    @Override
    public List<StateRow> captureTruncated(Truncation truncation) {
        return encode().truncatedTo(truncation.endOffset()).toRows();
    }

    /** Records that are deleted for good are finished for every queue, so only a gap before the local log matters. */
    @Override
    public List<StateRow> afterLoss(long logStartOffset, long localStartOffset) {
        return new SavedQueues(Collections.emptySortedMap(), logStartOffset < localStartOffset ? localStartOffset : 0)
                .toRows();
    }

    @Override
    public void restore(SavedState saved) {
        SavedQueues encoded = SavedQueues.of(saved);
        queues = encoded.states().isEmpty() ? null : QueueStates.of(encoded.states());
        lostOffset = encoded.lostOffset();
        savedLostOffset = lostOffset;
    }
}
