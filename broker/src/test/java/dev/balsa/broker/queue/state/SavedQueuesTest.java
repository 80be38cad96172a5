package dev.balsa.broker.queue.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.backup.partition.CapturedState;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateSection;
import dev.balsa.broker.partition.state.TestStates;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SavedQueuesTest {
    private static final QueueChange LOCK =
            new QueueChange.Put(new RecordRange(0, 10, 1, new RecordRange.Lock(7, 0, 30_000, true, false, true), 0));

    private final QueueSection section = new QueueSection();
    private final TestStates states = new TestStates(1_000, section);
    private final PartitionState state = states.state;

    /** Locks ten records and accepts three. */
    SavedQueuesTest() {
        apply(1, new QueueChange.Reset(0));
        apply(2, LOCK);
        apply(3, new QueueChange.Finish(0, 3, RecordOutcome.ACCEPTED));
        states.saver.save();
    }

    private void apply(long index, QueueChange change) {
        QueuePayload payload = new QueuePayload();
        payload.add(1, change);
        state.apply(EntryFrame.control(
                QueuePayload.KIND, index, 1, 10, 0, payload.encode().getFirst()));
    }

    private static QueueState queue(SavedState saved) {
        return QueueStates.of(SavedQueues.of(saved).states()).find(1);
    }

    @Test
    void replayDoesNotReviveAcceptedRecords() {
        states.reload();
        apply(2, LOCK);
        assertEquals(7, queue(state.capture()).unfinished());
    }

    @Test
    void aDroppedQueueLeavesNoRow() {
        apply(4, new QueueChange.Drop());
        assertNull(queue(states.reload()));
    }

    @Test
    void aReplacementRemovesOldRowsAndRemembersALoss() throws IOException {
        states.lose(9, 0, 5);
        assertEquals(new SavedQueues(new TreeMap<>(), 5), section.encode());
        states.apply(ControlKinds.LOG_START, 10, ControlPayload.logStart(4));
        assertEquals(5, SavedQueues.of(states.reload()).lostOffset());
        states.apply(ControlKinds.LOG_START, 10, ControlPayload.logStart(5));
        assertEquals(SavedQueues.NONE, SavedQueues.of(states.reload()));
        states.lose(20, 5, 5);
        assertEquals(0, section.lostOffset(), "the log has every record that is not deleted");
    }

    @Test
    void aRestoredLogCannotReplaceALostState() {
        var restored = EntryFrame.control(QueuePayload.KIND, 2, 1, 10, 0, new byte[0]);
        state.apply(restored);
        assertEquals(0, section.lostOffset());

        state.restore(new SavedState(1, List.of()));
        state.apply(restored);
        assertEquals(10, section.lostOffset());
    }

    @Test
    void aForcedRecoveryForgetsOnlyTheLostOffsets() throws IOException {
        for (boolean isEmpty : List.of(false, true)) {
            SavedState truncated = state.captureTruncated(new StateSection.Truncation(1, 5, isEmpty));
            assertEquals(5, queue(truncated).nextOffset());
            assertEquals(2, queue(truncated).unfinished());
        }
    }

    @Test
    void aBackupHasTheEarlierCaptureWithoutLocks() throws IOException {
        SavedQueues captured = section.encode();
        apply(4, new QueueChange.Finish(3, 10, RecordOutcome.ACCEPTED));
        byte[] bytes = CapturedState.of(state, RemoteSegments.NONE, captured).encode(4, 10);
        assertEquals(
                7,
                queue(PartitionSnapshotCodec.decode(() -> new ByteArrayInputStream(bytes)))
                        .count(RecordStatus.AVAILABLE));
    }
}
