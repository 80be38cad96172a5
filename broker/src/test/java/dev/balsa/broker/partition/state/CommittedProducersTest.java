package dev.balsa.broker.partition.state;

import static dev.balsa.broker.partition.state.TestStates.assertSameState;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.testing.Batches;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.EntryKind;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Committed producer state depends on entries alone, is bounded, and survives being saved at any point. */
class CommittedProducersTest {
    private static final long EXPIRY_MS = 1_000;

    @Test
    void producerExpiresByTheTimeInEntriesOnly() {
        PartitionState state = new TestStates(EXPIRY_MS).state;
        CommittedProducers producers = state.producers();
        state.apply(TestStates.data(Batches.of(1, 0, 0, 1), 1, 1, 100));
        apply(state, new long[] {2, 0, 100 + EXPIRY_MS});
        assertNotNull(producers.find(1));
        apply(state, new long[] {3, 0, 101 + EXPIRY_MS});
        assertNull(producers.find(1));
        producers.expire(producers.rows().resident(), 101);
        assertEquals(
                List.of(1L),
                state.takeChanges().rows().stream()
                        .filter(StateRow::isRemoval)
                        .map(StateRow::key)
                        .toList());
    }

    @Test
    void newEpochForgetsTheBatchesOfTheOldOne() {
        PartitionState state = new TestStates(EXPIRY_MS).state;
        CommittedProducers producers = state.producers();
        state.apply(TestStates.data(Batches.of(1, 0, 0, 1), 1, 1, 100));
        state.apply(TestStates.data(Batches.of(1, 1, 0, 1), 2, 2, 100));
        assertEquals(1, producers.find(1).batches().size());
        assertEquals(1, producers.find(1).epoch());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void checkpointAndReplayYieldSameState(long seed) {
        Random random = new Random(seed);
        TestStates whole = new TestStates(EXPIRY_MS);
        TestStates saved = new TestStates(EXPIRY_MS);
        CommittedProducers all = whole.state.producers();
        CommittedProducers evicting = saved.state.producers();
        long savedIndex = 0;
        java.util.ArrayList<long[]> log = new java.util.ArrayList<>();
        long timeMs = 0;
        for (int index = 1; index <= 400; index++) {
            timeMs += random.nextInt(150);
            log.add(new long[] {index, random.nextInt(9), timeMs});
            apply(whole.state, log.getLast());
            apply(saved.state, log.getLast());
            if (random.nextInt(20) == 0) {
                saved.store.save(TestStates.GROUP, saved.state.takeChanges(), () -> {});
                savedIndex = index;
                evicting.rows().onSaved();
            }
            evicting.rows().evict(random.nextInt(2_000));
            for (long id = 1; id < 9; id++) {
                assertEquals(all.find(id), evicting.find(id), "seed " + seed);
            }
            assertEquals(all.rows().count(), evicting.rows().count());
        }
        PartitionState restarted = new TestStates(EXPIRY_MS).state;
        restarted.restore(saved.store.load(TestStates.GROUP));
        int from = (int) Math.max(0, savedIndex - random.nextInt(30));
        log.subList(from, log.size()).forEach(entry -> apply(restarted, entry));
        assertSameState(whole.state.capture(), restarted.capture(), "seed " + seed);
    }

    @Test
    void rejectsMalformedState() {
        byte[] encoded = new ProducerState(7, 3, List.of(batch(1, 0, 100))).encode();
        assertEquals(7, ProducerState.decode(encoded).producerId());
        encoded[13] = 5;
        assertThrows(IllegalArgumentException.class, () -> ProducerState.decode(encoded));
        assertThrows(IllegalArgumentException.class, () -> ProducerState.decode(new byte[3]));
    }

    /** @param entry the index, the producer id or 0 for none, and the append time */
    private static void apply(PartitionState state, long[] entry) {
        state.apply(
                entry[1] == 0
                        ? EntryFrame.control(EntryKind.NOOP, entry[0], 1, entry[0], entry[2], new byte[0])
                        : TestStates.data(Batches.of(entry[1], 0, (int) entry[0], 1), entry[0], entry[0], entry[2]));
    }

    private static WrittenBatch batch(long index, int sequence, long appendTimeMs) {
        return new WrittenBatch(sequence, sequence, index, appendTimeMs, index, 1);
    }
}
