package dev.balsa.broker.tiering;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.TestStates;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.tiering.TieredPayload.Disabled;
import dev.balsa.broker.tiering.TieredPayload.Released;
import dev.balsa.broker.tiering.TieredPayload.Uploaded;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RemoteSegmentsTest {
    private static final RemoteSegments TWO =
            RemoteSegments.NONE.after(new Uploaded(5, segment(0, 10))).after(new Uploaded(5, segment(10, 20)));

    private static RemoteSegment segment(long baseOffset, long nextOffset) {
        return new RemoteSegment(new SegmentExtent(baseOffset, nextOffset, 100, 1, 2), 3, 4, 5, 6);
    }

    @Test
    void onlyASegmentThatContinuesTheListIsAdded() {
        assertEquals(TWO, TWO.after(new Uploaded(5, segment(10, 20))));
        assertEquals(TWO, TWO.after(new Uploaded(5, segment(21, 30))));
        assertTrue(RemoteSegments.NONE.after(new Uploaded(0, segment(10, 20))).isEmpty());
        assertTrue(RemoteSegments.NONE.after(new Uploaded(20, segment(10, 20))).isEmpty());
        assertEquals(
                segment(15, 30), TWO.after(new Uploaded(5, segment(15, 30))).find(20));
    }

    @Test
    void noEntryGivesUpAnOnlyCopy() {
        RemoteSegments released = TWO.after(new Released(99));
        assertEquals(20, released.localStartOffset());
        assertEquals(5, released.logStartOffset(20));
        assertEquals(5, released.after(new Uploaded(20, segment(20, 30))).startOffset());
        assertEquals(released, released.after(new Disabled()));
        assertEquals(RemoteSegments.NONE, TWO.after(new Disabled()));
    }

    @Test
    void aForcedRecoveryDropsTheSegmentsOfLostEntries() {
        assertEquals(
                RemoteSegments.of(List.of(segment(0, 10)), 5),
                TWO.after(new Released(20)).truncatedTo(19));
        assertEquals(RemoteSegments.NONE, TWO.truncatedTo(9));
    }

    @Test
    void aLostStateKeepsItsGapUntilTheLogStartPasses() {
        RemoteSegments replayed = RemoteSegments.lost(0, 10)
                .after(new Uploaded(0, segment(0, 10)))
                .after(new Uploaded(0, segment(10, 20)));
        assertEquals(0, replayed.logStartOffset(10));
        assertNull(replayed.find(9), "its aborted transactions are unknown");
        assertEquals(0, replayed.startingAt(10).lostOffset());
    }

    @Test
    void onlyTheDifferenceIsSaved() {
        RemoteSegments next = TWO.startingAt(12).after(new Uploaded(12, segment(20, 30)));
        assertEquals(
                List.of("10 removed", "30", "0"),
                next.changesSince(TWO).stream()
                        .map(row -> row.key() + (row.isRemoval() ? " removed" : ""))
                        .toList());
    }

    @Test
    void savesAndSnapshotsReproduceEveryState() throws IOException {
        Random random = new Random(1);
        MemoryPartitionStates store = new MemoryPartitionStates();
        RemoteSegments saved = RemoteSegments.NONE;
        RemoteSegments state = saved;
        long start = 0;
        for (int index = 1; index < 2_000; index++) {
            start += random.nextInt(4) == 0 ? random.nextInt(8) : 0;
            long end = Math.max(start, state.endOffset());
            state = state.startingAt(start)
                    .after(
                            switch (random.nextInt(8)) {
                                case 0 -> new Disabled();
                                case 1 -> new Released(start + 2);
                                default -> new Uploaded(start, segment(end, end + 1 + random.nextInt(3)));
                            });
            if (random.nextInt(4) == 0) {
                store.save(TestStates.GROUP, new SavedState(index, state.changesSince(saved)), () -> {});
                saved = state;
                SavedState loaded = store.load(TestStates.GROUP);
                assertEquals(state, RemoteSegments.of(loaded));
                assertEquals(state, RemoteSegments.of(TestStates.transferred(loaded)));
            }
        }
    }
}
