package dev.balsa.broker.partition.state;

import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The state that a partition's replicas derive from its committed entries: the applied index, and the {@linkplain
 * StateSection sections} of the core and of the features. All sections reflect the same entry. Event loop only, unless
 * noted.
 */
public final class PartitionState {
    private final CommittedProducers producers;
    private final CompactionSection compaction = new CompactionSection();
    private final LossSection loss = new LossSection();
    private final List<StateSection> sections;
    private long appliedIndex;

    /** The state is empty until {@link #restore}. */
    public PartitionState(CommittedProducers producers, List<StateSection> ofFeatures) {
        this.producers = producers;
        this.sections = Stream.concat(Stream.of(producers, compaction, loss), ofFeatures.stream())
                .toList();
    }

    /** The last entry that the state reflects, or 0. After a snapshot it can be ahead of the log. */
    public long appliedIndex() {
        return appliedIndex;
    }

    public CommittedProducers producers() {
        return producers;
    }

    public CommittedTransactions transactions() {
        return producers.transactions();
    }

    public CompactionState compaction() {
        return compaction.state();
    }

    public StateLoss loss() {
        return loss.loss();
    }

    /** Records that no replica has a better state. Has no effect if the loss is no longer this one. */
    public void acceptLoss(StateLoss compared) {
        loss.accept(compared);
    }

    /** Returns the section that a feature has added. Thread-safe. */
    public <T extends StateSection> T section(Class<T> type) {
        return type.cast(sections.stream().filter(type::isInstance).findFirst().orElseThrow());
    }

    /** Skips an entry that the state already reflects, as it is delivered again after a restart or a snapshot. */
    public void apply(Entry entry) {
        if (entry.index() > appliedIndex) {
            appliedIndex = entry.index();
            for (StateSection section : sections) {
                section.apply(entry);
            }
        }
    }

    /** As {@link StateSection#onCompacted}, if the prefix has grown. */
    public void onCompacted(long endOffset) {
        if (endOffset > compaction().compactedOffset()) {
            sections.forEach(section -> section.onCompacted(endOffset));
        }
    }

    /** @throws IllegalArgumentException if a row is malformed */
    public void restore(SavedState saved) {
        appliedIndex = saved.appliedIndex();
        sections.forEach(section -> section.restore(saved));
    }

    /** Returns the part of the state that is in the heap. It overrides the rows of the store. */
    public SavedState capture() {
        return withEvictedRows(appliedIndex, collect(StateSection::capture));
    }

    /** As {@link StateSection#captureTruncated}. Blocks if producers have been evicted. */
    public SavedState captureTruncated(StateSection.Truncation truncation) throws IOException {
        List<StateRow> rows = new ArrayList<>();
        for (StateSection section : sections) {
            rows.addAll(section.captureTruncated(truncation));
        }
        return truncation.isEmpty()
                ? new SavedState(truncation.lastIndex(), rows)
                : withEvictedRows(truncation.lastIndex(), rows);
    }

    /** As {@link StateSection#afterLoss}, for a log that starts after this snapshot. Thread-safe. */
    SavedState afterLoss(SnapshotMetadata snapshot) {
        AppendState start = AppendState.after(snapshot);
        long lastIndex = snapshot.id().index();
        List<StateRow> rows = new ArrayList<>(new StateLoss(lastIndex, /* isAccepted= */ false).toRows());
        rows.addAll(collect(section -> section.afterLoss(start.logStartOffset(), start.nextOffset())));
        return new SavedState(lastIndex, rows);
    }

    boolean hasChanges() {
        boolean hasChanges = false;
        for (StateSection section : sections) {
            hasChanges |= section.hasChanges();
        }
        return hasChanges;
    }

    /** Returns and clears the changes since the previous call. */
    SavedState takeChanges() {
        return new SavedState(appliedIndex, collect(StateSection::takeChanges));
    }

    private List<StateRow> collect(Function<StateSection, List<StateRow>> rowsOf) {
        return sections.stream().map(rowsOf).flatMap(List::stream).toList();
    }

    private SavedState withEvictedRows(long index, List<StateRow> rows) {
        long resident =
                rows.stream().filter(row -> row.tag() == ProducerRow.TAG).count();
        return new SavedState(
                index,
                rows,
                producers.rows().hasEvicted() ? Math.max(1, producers.rows().count() - resident) : 0);
    }
}
