package dev.balsa.broker.partition.state;

import static dev.balsa.broker.partition.state.TestStates.assertSameState;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.testing.Batches;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AbortedTransactionsTest {
    private static final long FIRST_PRODUCER = 1L << 52;

    private final TestStates states = new TestStates(Long.MAX_VALUE);
    private final CommittedProducers producers = states.state.producers();
    private long index;
    private long offset;

    /** Checks lookups against a list of all batches, across chunks, deletions, checkpoints and snapshots. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void findsExactlyTheAbortedBatches(long seed) throws IOException {
        Random random = new Random(seed);
        List<Long> writers = new ArrayList<>();
        Set<Long> aborted = new HashSet<>();
        Map<Long, List<Long>> open = new HashMap<>();
        long startOffset = 0;
        for (int step = 1; step <= 20_000; step++) {
            // The first producer's transactions span many chunks.
            long producerId = FIRST_PRODUCER + (random.nextInt(2_000) == 0 ? 0 : random.nextLong(1, 6) << 12);
            if (random.nextBoolean()) {
                open.computeIfAbsent(producerId, _ -> new ArrayList<>()).add(offset);
                writers.add(producerId);
                write(producerId);
            } else {
                boolean isCommit = random.nextInt(4) == 0;
                List<Long> offsets = open.remove(producerId);
                aborted.addAll(isCommit || offsets == null ? List.of() : offsets);
                mark(producerId, isCommit);
            }
            if (step % 1_000 == 0) {
                startOffset += random.nextInt(200);
                deleteBefore(startOffset);
                List<AbortedChunk> chunks = producers.transactions().aborted().all();
                List<TransactionState> openRows =
                        List.copyOf(producers.transactions().openRows());
                SavedState saved = states.reload();
                assertEquals(chunks, producers.transactions().aborted().all());
                assertEquals(openRows, List.copyOf(producers.transactions().openRows()));
                assertEquals(chunks, AbortedChunk.allOf(TestStates.transferred(saved)));
                long oldestOpen =
                        open.values().stream().mapToLong(List::getFirst).min().orElse(offset);
                assertEquals(oldestOpen, producers.transactions().stableOffset(offset));
            }
        }
        assertTrue(producers.transactions().aborted().all().size() > 5);
        for (long from = startOffset, to; from < offset; from = to) {
            to = Math.min(offset, from + random.nextInt(1, 30));
            AbortedBatches found = producers.transactions().aborted().between(from, to);
            for (long each = from; each < to; each++) {
                assertEquals(aborted.contains(each), found.contains(writers.get((int) each), each), "offset " + each);
            }
        }

        states.store.replace(TestStates.GROUP, new SavedState(index + 1, List.of()));
        assertSameState(
                new SavedState(index + 1, List.of()),
                states.store.load(TestStates.GROUP),
                "a snapshot replaces every row");
    }

    @Test
    void abortedTransactionTakesAFewBytesUntilTheLogStartPassesIt() {
        for (int i = 0; i < 10_000; i++) {
            long producerId = FIRST_PRODUCER + ((long) (i % 16) << 12);
            write(producerId);
            mark(producerId, false);
        }
        assertTrue(producers.transactions().aborted().sizeBytes() < 6 * 10_000);
        deleteBefore(offset);
        assertEquals(0, producers.transactions().aborted().sizeBytes());
    }

    private void write(long producerId) {
        states.state.apply(TestStates.data(Batches.transactional(producerId, 0, 0), ++index, offset++, 0));
    }

    private void mark(long producerId, boolean isCommit) {
        index++;
        states.apply(
                ControlKinds.MARKER,
                offset,
                MarkerPayload.encode(new TransactionMarker(producerId, (short) 0, index, isCommit, false)));
    }

    private void deleteBefore(long startOffset) {
        index++;
        states.apply(
                ControlKinds.LOG_START, offset, startOffset == 0 ? new byte[0] : ControlPayload.logStart(startOffset));
    }
}
