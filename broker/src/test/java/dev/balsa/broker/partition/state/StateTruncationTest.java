package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.testing.Batches;
import dev.balsa.log.entry.ControlKinds;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class StateTruncationTest {

    private final TestStates states = new TestStates(1_000);
    private final PartitionState state = states.state;
    private final CommittedProducers producers = state.producers();

    private long offset;

    private void write(long producerId, int sequence, boolean isTransactional) {
        CheckedBatch batch = isTransactional
                ? Batches.transactional(producerId, 0, sequence)
                : Batches.of(producerId, 0, sequence, 1);
        state.apply(TestStates.data(batch, state.appliedIndex() + 1, offset++, 0));
    }

    private void end(long producerId, boolean isCommit) {
        states.apply(
                ControlKinds.MARKER,
                offset,
                MarkerPayload.encode(new TransactionMarker(producerId, (short) 0, 1, isCommit, true)));
    }

    private void truncate(long lastIndex, long endOffset) throws IOException {
        states.saver.save();
        SavedState truncated =
                state.captureTruncated(new StateSection.Truncation(lastIndex, endOffset, /* isEmpty= */ false));
        assertTrue(states.saver.replace(truncated, state::restore).isDone());
        state.restore(states.store.load(TestStates.GROUP));
    }

    @Test
    void lostBatchesAreNoDuplicates() throws IOException {
        write(1, 0, false);
        write(1, 1, false);
        write(2, 0, false);
        truncate(1, 1);

        assertEquals(1, state.appliedIndex());
        assertEquals(0, Objects.requireNonNull(producers.find(1)).last().lastSequence());
        assertNull(producers.find(2));
    }

    @Test
    void transactionsKeepTheirOutcomeButNoLostOffsets() throws IOException {
        write(1, 0, true);
        write(2, 0, true);
        write(3, 0, true);
        write(1, 1, true);
        write(4, 0, true);
        write(5, 0, true);
        end(1, false);
        end(2, true);
        end(5, false);
        truncate(3, 3);

        assertEquals(
                List.of(3L),
                producers.transactions().open().stream()
                        .map(OpenTransaction::producerId)
                        .toList());
        AbortedBatches aborted = producers.transactions().aborted().between(0, 10);
        assertTrue(aborted.contains(1, 0));
        assertFalse(aborted.contains(2, 1) || aborted.contains(1, 3) || aborted.contains(5, 5));
    }

    @Test
    void compactionBoundaryInTheLostEntriesIsWithdrawn() throws IOException {
        state.restore(new SavedState(90, new CompactionState(80, 70, 90, 10).toRows()));
        truncate(30, 20);
        assertEquals(new CompactionState(10, 10, 10, 10), state.compaction());
    }
}
