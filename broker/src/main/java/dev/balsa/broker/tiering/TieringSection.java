package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.broker.partition.state.StateSection;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.raft.log.Entry;
import java.util.List;

/** The section of a partition's state with its {@link RemoteSegments}. */
public final class TieringSection implements StateSection {
    private RemoteSegments remote = RemoteSegments.NONE;
    private RemoteSegments savedRemote = RemoteSegments.NONE;

    TieringSection() {}

    public RemoteSegments remote() {
        return remote;
    }

    @Override
    public void apply(Entry entry) {
        if (entry.kind() == TieredPayload.KIND) {
            remote = remote.after(TieredPayload.decode(entry));
        } else if (entry.kind() == ControlKinds.LOG_START) {
            remote = remote.startingAt(ControlPayload.logStart(entry));
        } else if (entry.kind() == ControlKinds.COMPACT) {
            // Leaders compact only untiered logs, which tells a replica that has lost its state what precedes its log.
            remote = RemoteSegments.NONE;
        }
    }

    @Override
    public void onCompacted(long endOffset) {
        remote = RemoteSegments.NONE;
    }

    @Override
    public boolean hasChanges() {
        return !remote.equals(savedRemote);
    }

    @Override
    public List<StateRow> takeChanges() {
        List<StateRow> changes = remote.changesSince(savedRemote);
        savedRemote = remote;
        return changes;
    }

    @Override
    public List<StateRow> capture() {
        return remote.toRows();
    }

    @Override
    public List<StateRow> captureTruncated(Truncation truncation) {
        return truncation.isEmpty()
                ? List.of()
                : remote.truncatedTo(truncation.endOffset()).toRows();
    }

    @Override
    public List<StateRow> afterLoss(long logStartOffset, long localStartOffset) {
        return RemoteSegments.lost(logStartOffset, localStartOffset).toRows();
    }

    @Override
    public void restore(SavedState saved) {
        remote = RemoteSegments.of(saved);
        savedRemote = remote;
    }
}
