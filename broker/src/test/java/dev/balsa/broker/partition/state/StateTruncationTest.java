package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class StateTruncationTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private final MemoryPartitionStates store = new MemoryPartitionStates();
    private final CommittedProducers producers =
            new CommittedProducers(1_000, Saved.NONE, key -> store.find(GROUP, key));
    /** Has no cache, so that every saved row is evicted. */
    private final PartitionStateSaver saver =
            new PartitionStateSaver(GROUP, producers, store, new ProducerBudget(0, 1 << 20, 1 << 20), Runnable::run);

    private long index;
    private long offset;

    private void write(long producerId, int sequence, boolean isTransactional) {
        producers.apply(producerId, 0, isTransactional, new WrittenBatch(sequence, sequence, offset++, 0, ++index, 1));
    }

    private void end(long producerId, boolean isCommit) {
        producers.apply(new TransactionMarker(producerId, (short) 0, 1, isCommit, true), ++index, 0, offset);
    }

    private void truncate(long lastIndex, long endOffset) throws IOException {
        saver.save();
        StateTruncation.Result result = StateTruncation.truncate(producers, saver, lastIndex, endOffset);
        assertTrue(saver.replace(result.state(), result.removedKeys(), producers::restore)
                .isDone());
        producers.restore(store.load(GROUP));
    }

    @Test
    void lostBatchesAreNoDuplicates() throws IOException {
        write(1, 0, false);
        write(1, 1, false);
        write(2, 0, false);
        truncate(1, 1);

        assertEquals(1, producers.appliedIndex());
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
        producers.restore(new Saved(90, List.of(), List.of(), List.of(), new CompactionState(80, 70, 90, 10), 0));
        assertEquals(
                new CompactionState(10, 10, 10, 10),
                StateTruncation.truncate(producers, saver, 30, 20).state().compaction());
    }
}
