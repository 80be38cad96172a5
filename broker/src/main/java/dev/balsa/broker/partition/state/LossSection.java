package dev.balsa.broker.partition.state;

import dev.balsa.raft.log.Entry;
import java.util.List;

/** Keeps the {@link StateLoss} of a partition. No entry changes it. */
final class LossSection implements StateSection {
    private StateLoss loss = StateLoss.NONE;
    private StateLoss savedLoss = StateLoss.NONE;

    StateLoss loss() {
        return loss;
    }

    void accept(StateLoss compared) {
        if (loss.isPending() && loss.equals(compared)) {
            loss = new StateLoss(loss.lastIndex(), /* isAccepted= */ true);
        }
    }

    @Override
    public void apply(Entry entry) {}

    @Override
    public boolean hasChanges() {
        return !loss.equals(savedLoss);
    }

    @Override
    public List<StateRow> takeChanges() {
        List<StateRow> rows = hasChanges() ? capture() : List.of();
        savedLoss = loss;
        return rows;
    }

    @Override
    public List<StateRow> capture() {
        return loss.toRows();
    }

    @Override
    public List<StateRow> captureTruncated(Truncation truncation) {
        return capture();
    }

    @Override
    public void restore(SavedState saved) {
        loss = StateLoss.of(saved);
        savedLoss = loss;
    }
}
