package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Committed producer state depends on entries alone, is bounded, and survives being saved at any point. */
class CommittedProducersTest {
    private static final long EXPIRY_MS = 1_000;

    @Test
    void producerExpiresByTheTimeInEntriesOnly() {
        CommittedProducers producers = empty();
        producers.apply(1, 0, false, batch(1, 0, 100));
        producers.apply(2, 100 + EXPIRY_MS);
        assertNotNull(producers.find(1));
        producers.apply(3, 101 + EXPIRY_MS);
        assertNull(producers.find(1));
        producers.expire(producers.rows().resident(), 101);
        assertEquals(List.of(1L), producers.takeChange().rows().removed());
    }

    @Test
    void newEpochForgetsTheBatchesOfTheOldOne() {
        CommittedProducers producers = empty();
        producers.apply(1, 0, false, batch(1, 0, 100));
        producers.apply(1, 1, false, batch(2, 0, 100));
        assertEquals(1, producers.find(1).batches().size());
        assertEquals(1, producers.find(1).epoch());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void checkpointAndReplayYieldSameState(long seed) {
        Random random = new Random(seed);
        CommittedProducers whole = empty();
        Map<Long, ProducerRow> store = new TreeMap<>();
        CommittedProducers saved = new CommittedProducers(EXPIRY_MS, PartitionStateStore.Saved.NONE, store::get);

        long savedIndex = 0;
        java.util.ArrayList<long[]> log = new java.util.ArrayList<>();
        long timeMs = 0;
        for (int index = 1; index <= 400; index++) {
            timeMs += random.nextInt(150);
            log.add(new long[] {index, random.nextInt(9), timeMs});
            apply(whole, log.getLast());
            apply(saved, log.getLast());
            if (random.nextInt(20) == 0) {
                PartitionStateStore.Change change = saved.takeChange();
                change.rows().written().forEach(row -> store.put(row.key(), ProducerState.decode(row.encode())));
                savedIndex = change.appliedIndex();
                saved.rows().onSaved();
            }
            saved.rows().evict(random.nextInt(2_000));
            for (long id = 1; id < 9; id++) {
                assertEquals(whole.find(id), saved.find(id), "seed " + seed);
            }
            assertEquals(whole.rows().count(), saved.rows().count());
        }
        CommittedProducers restarted = new CommittedProducers(
                EXPIRY_MS,
                PartitionStateStore.Saved.of(savedIndex, store.values(), 0, List.of(), CompactionState.NONE),
                _ -> null);
        int from = (int) Math.max(0, savedIndex - random.nextInt(30));
        log.subList(from, log.size()).forEach(entry -> apply(restarted, entry));
        assertEquals(whole.snapshot(), restarted.snapshot(), "seed " + seed);
        assertEquals(whole.appliedIndex(), restarted.appliedIndex());
    }

    @Test
    void rejectsMalformedState() {
        byte[] encoded = new ProducerState(7, 3, List.of(batch(1, 0, 100))).encode();
        assertEquals(7, ProducerState.decode(encoded).producerId());
        encoded[13] = 5;
        assertThrows(IllegalArgumentException.class, () -> ProducerState.decode(encoded));
        assertThrows(IllegalArgumentException.class, () -> ProducerState.decode(new byte[3]));
    }

    private static void apply(CommittedProducers producers, long[] entry) {
        if (entry[1] == 0) {
            producers.apply(entry[0], entry[2]);
        } else {
            producers.apply(entry[1], 0, false, batch(entry[0], (int) entry[0], entry[2]));
        }
    }

    private static WrittenBatch batch(long index, int sequence, long appendTimeMs) {
        return new WrittenBatch(sequence, sequence, index, appendTimeMs, index, 1);
    }

    private static CommittedProducers empty() {
        return new CommittedProducers(EXPIRY_MS, PartitionStateStore.Saved.NONE, _ -> null);
    }
}
