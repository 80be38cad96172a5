package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.log.write.SegmentWriter;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the queue of groups awaiting a commit hint, which the journal drains once per MiB or second. */
class CommitHintsTest {
    private static final int STEPS_PER_SECOND = (int) (1_000_000_000L / SegmentWriter.ROUND_NANOS);

    @Test
    void idleJournalWritesItsHintsAfterASecondAndThenNothing() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog log = fixture.create(1);
        fixture.writer().append(log, fixture.write(fixture.data(1, 100)));
        step(fixture, STEPS_PER_SECOND);
        long frames = fixture.store().stats().frames();
        log.onCommitted(1);

        step(fixture, STEPS_PER_SECOND - 1);
        assertEquals(frames, fixture.store().stats().frames());
        fixture.step();
        assertEquals(frames + 1, fixture.store().stats().frames());
        step(fixture, 10 * STEPS_PER_SECOND);
        assertEquals(frames + 1, fixture.store().stats().frames());

        fixture.kill();
        assertEquals(1, fixture.log(1).recovered().commitHint());
    }

    @Test
    void steadyWritesTakeTheHintsAlong() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog log = fixture.create(1);
        long frames = fixture.store().stats().frames();

        for (int index = 1; index <= 8; index++) {
            fixture.writer().append(log, fixture.write(fixture.data(index, 100)));
            fixture.step();
            log.onCommitted(index);
            step(fixture, STEPS_PER_SECOND / 3);
        }

        assertEquals(frames + 8, fixture.store().stats().frames());
        fixture.kill();
        assertTrue(fixture.log(1).recovered().commitHint() >= 6);
    }

    @Test
    @Timeout(60)
    void idleJournalThreadWakesForItsHints() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        fixture.writer().append(fixture.create(1), fixture.write(fixture.data(1, 100)));
        fixture.store().close();

        try (var store = JournaledLogStore.open(fixture.disk, StoreFixture.DIRECTORY, StoreFixture.SMALL)) {
            ReplicaLog log = (ReplicaLog) store.groups().getFirst();
            log.onCommitted(1);
            while (log.journalState().hintedIndex() == 0 && !Thread.interrupted()) {
                Thread.onSpinWait();
            }
            assertEquals(1, log.journalState().hintedIndex());
        }
    }

    private static void step(StoreFixture fixture, int steps) {
        for (int i = 0; i < steps; i++) {
            fixture.step();
        }
    }

    @Test
    void droppedGroupLeavesHintQueue() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        ReplicaLog dropped = (ReplicaLog) fixture.create(1);
        fixture.fill(dropped, 1, 3, 100);
        fixture.writer().append(dropped, fixture.write(fixture.data(4, 100)));
        fixture.step();
        dropped.onCommitted(4);
        fixture.store().drop(new RaftGroupId(1));
        assertTrue(dropped.awaitsHint.get());

        fixture.fill(fixture.create(2), 1, 200, 8 << 10);

        assertFalse(dropped.awaitsHint.get());
    }
}
