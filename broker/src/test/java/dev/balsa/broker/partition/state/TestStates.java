package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/** The state of one partition on a store in memory, and the entries and rows that tests feed it. */
public final class TestStates {
    public static final RaftGroupId GROUP = new RaftGroupId(1);

    public final MemoryPartitionStates store = new MemoryPartitionStates();
    public final PartitionState state;

    /** Has no cache, so that every saved producer is evicted. */
    public final PartitionStateSaver saver;

    public TestStates(long expiryMs, StateSection... ofFeatures) {
        state = new PartitionState(new CommittedProducers(expiryMs, store, GROUP), List.of(ofFeatures));
        saver = new PartitionStateSaver(GROUP, state, store, new ProducerBudget(0, 1 << 20, 1 << 20), Runnable::run);
    }

    /** Saves the state, and replaces it with what the store then has. */
    public SavedState reload() {
        saver.save();
        SavedState saved = store.load(GROUP);
        state.restore(saved);
        return saved;
    }

    /** Replaces the state as a replica does that has lost it, and whose log has these bounds. */
    public void lose(long index, long logStartOffset, long localStartOffset) throws IOException {
        byte[] context = new AppendState(localStartOffset, 0, logStartOffset, 0).encode();
        store.replace(
                GROUP, state.afterLoss(new SnapshotMetadata(new EntryId(index, 1), 0, Configuration.EMPTY, context)));
        state.restore(store.load(GROUP));
    }

    /** Applies a control entry as the next one. */
    public void apply(EntryKind kind, long offset, byte[] payload) {
        state.apply(EntryFrame.control(kind, state.appliedIndex() + 1, 1, offset, 0, payload));
    }

    public static Entry data(CheckedBatch batch, long index, long offset, long appendTimeMs) {
        return EntryFrame.data(
                index, 1, offset, batch.recordCount(), appendTimeMs, batch.maxTimestampMs(), batch.bytes());
    }

    public static SavedState saved(long appliedIndex, List<? extends ProducerRow> rows) {
        return new SavedState(
                appliedIndex, rows.stream().map(ProducerRow::toRow).toList());
    }

    /** Compares the values of the rows, whatever their order. */
    public static void assertSameState(SavedState expected, SavedState actual, String message) {
        assertEquals(describe(expected), describe(actual), message);
    }

    public static void assertSameState(SavedState expected, SavedState actual) {
        assertEquals(describe(expected), describe(actual));
    }

    private static List<?> describe(SavedState saved) {
        return List.of(
                saved.appliedIndex(),
                saved.evictedRows(),
                saved.rows().stream()
                        .map(row -> row.tag() + "/" + row.key() + "="
                                + HexFormat.of().formatHex(row.value()))
                        .sorted()
                        .toList());
    }

    /** Encodes and decodes a snapshot. */
    public static SavedState transferred(SavedState saved) throws IOException {
        return PartitionSnapshotCodec.decode(() -> PartitionSnapshotCodec.encode(saved));
    }
}
