package dev.balsa.broker.partition.state;

import dev.balsa.log.entry.ControlKinds;
import dev.balsa.raft.log.Entry;
import java.util.List;

/** Keeps the {@link CompactionState} of a partition. */
final class CompactionSection implements StateSection {
    private CompactionState state = CompactionState.NONE;
    private CompactionState savedState = CompactionState.NONE;

    CompactionState state() {
        return state;
    }

    @Override
    public void apply(Entry entry) {
        if (entry.kind() == ControlKinds.COMPACT) {
            state = state.after(entry);
        }
    }

    @Override
    public void onCompacted(long endOffset) {
        state = new CompactionState(state.boundaryOffset(), state.tombstoneOffset(), state.copyOffset(), endOffset);
    }

    @Override
    public boolean hasChanges() {
        return !state.equals(savedState);
    }

    @Override
    public List<StateRow> takeChanges() {
        List<StateRow> rows = hasChanges() ? capture() : List.of();
        savedState = state;
        return rows;
    }

    @Override
    public List<StateRow> capture() {
        return state.toRows();
    }

    @Override
    public List<StateRow> captureTruncated(Truncation truncation) {
        long endOffset = truncation.endOffset();
        return (truncation.isEmpty() ? new CompactionState(0, 0, endOffset, endOffset) : state.truncatedTo(endOffset))
                .toRows();
    }

    @Override
    public void restore(SavedState saved) {
        state = CompactionState.of(saved);
        savedState = state;
    }
}
