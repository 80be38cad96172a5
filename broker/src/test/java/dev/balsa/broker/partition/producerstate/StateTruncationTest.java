package dev.balsa.broker.partition.producerstate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.producerstate.ProducerStateStore.Saved;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class StateTruncationTest {
    private final CommittedProducers producers = new CommittedProducers(100, 1_000, Saved.NONE);
    private long index;
    private long offset;

    private void write(long producerId, int sequence, boolean isTransactional) {
        producers.apply(producerId, 0, isTransactional, new WrittenBatch(sequence, sequence, offset++, 0, ++index, 1));
    }

    private void end(long producerId, boolean isCommit) {
        producers.apply(new TransactionMarker(producerId, (short) 0, 1, isCommit, true), ++index, 0, offset);
    }

    @Test
    void lostBatchesAreNoDuplicates() {
        write(1, 0, false);
        write(1, 1, false);
        write(2, 0, false);
        producers.restore(StateTruncation.truncate(producers, 1, 1));

        assertEquals(1, producers.appliedIndex());
        assertEquals(0, Objects.requireNonNull(producers.find(1)).last().lastSequence());
        assertNull(producers.find(2));
    }

    @Test
    void transactionsKeepTheirOutcomeButNoLostOffsets() {
        write(1, 0, true);
        write(2, 0, true);
        write(3, 0, true);
        write(1, 1, true);
        write(4, 0, true);
        write(5, 0, true);
        end(1, false);
        end(2, true);
        end(5, false);
        producers.restore(StateTruncation.truncate(producers, 3, 3));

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
    void compactionBoundaryInTheLostEntriesIsWithdrawn() {
        producers.restore(new Saved(90, List.of(), List.of(), List.of(), new CompactionState(80, 70, 10)));
        assertEquals(
                new CompactionState(10, 10, 10),
                StateTruncation.truncate(producers, 30, 20).compaction());
    }
}
