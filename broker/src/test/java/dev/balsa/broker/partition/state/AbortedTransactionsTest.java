package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AbortedTransactionsTest {
    private static final RaftGroupId GROUP = new RaftGroupId(7);
    private static final long FIRST_PRODUCER = 1L << 52;

    private CommittedProducers producers = new CommittedProducers(Long.MAX_VALUE, Saved.NONE, _ -> null);
    private long index;
    private long offset;

    /** Judges lookups by a list of all batches, across chunks, deletions, checkpoints and snapshots. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void findsExactlyTheAbortedBatches(long seed) throws IOException {
        Random random = new Random(seed);
        StoredPartitionStates store = new StoredPartitionStates(
                new MemoryStateStore(),
                new SnapshotFiles(new CrashFs(1), Path.of("/")),
                Runnable::run,
                Assertions::fail);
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
                producers.applyLogStart(++index, 0, startOffset);
                store.save(GROUP, producers.takeChange(), () -> {});
                Saved saved = store.load(GROUP);
                assertEquals(producers.snapshot().aborted(), saved.aborted());
                assertTrue(saved.transactions()
                        .containsAll(producers.transactions().openRows()));
                assertEquals(
                        saved.aborted(),
                        PartitionSnapshotCodec.decode(() -> PartitionSnapshotCodec.encode(saved), _ -> {})
                                .aborted());
                producers = new CommittedProducers(Long.MAX_VALUE, saved, key -> store.find(GROUP, key));
                long oldestOpen =
                        open.values().stream().mapToLong(List::getFirst).min().orElse(offset);
                assertEquals(oldestOpen, producers.transactions().stableOffset(offset));
            }
        }
        assertTrue(producers.snapshot().aborted().size() > 5);
        for (long from = startOffset, to; from < offset; from = to) {
            to = Math.min(offset, from + random.nextInt(1, 30));
            AbortedBatches found = producers.transactions().aborted().between(from, to);
            for (long each = from; each < to; each++) {
                assertEquals(aborted.contains(each), found.contains(writers.get((int) each), each), "offset " + each);
            }
        }

        store.replace(GROUP, new Saved(index + 1, List.of()));
        assertEquals(new Saved(index + 1, List.of()), store.load(GROUP), "a snapshot replaces every row");
    }

    @Test
    void abortedTransactionTakesAFewBytesUntilTheLogStartPassesIt() {
        for (int i = 0; i < 10_000; i++) {
            long producerId = FIRST_PRODUCER + ((long) (i % 16) << 12);
            write(producerId);
            mark(producerId, false);
        }
        assertTrue(producers.transactions().aborted().sizeBytes() < 6 * 10_000);
        producers.applyLogStart(++index, 0, offset);
        assertEquals(0, producers.transactions().aborted().sizeBytes());
    }

    @Test
    void snapshotWithoutTransactionsKeepsTheFormatOfOlderBrokers() throws IOException {
        producers.apply(FIRST_PRODUCER, 0, false, new WrittenBatch(0, 0, offset++, 0, ++index, 1));
        assertEquals(
                1,
                ByteBuffer.wrap(PartitionSnapshotCodec.encode(producers.snapshot())
                                .readAllBytes())
                        .getInt());
        write(FIRST_PRODUCER);
        assertEquals(
                2,
                ByteBuffer.wrap(PartitionSnapshotCodec.encode(producers.snapshot())
                                .readAllBytes())
                        .getInt());
    }

    private void write(long producerId) {
        producers.apply(producerId, 0, true, new WrittenBatch(0, 0, offset++, 0, ++index, 1));
    }

    private void mark(long producerId, boolean isCommit) {
        index++;
        producers.apply(new TransactionMarker(producerId, (short) 0, index, isCommit, false), index, 0, offset);
    }
}
