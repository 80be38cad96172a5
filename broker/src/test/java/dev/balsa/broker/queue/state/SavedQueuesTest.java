package dev.balsa.broker.queue.state;

import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.PartitionStateSaver;
import dev.balsa.broker.backup.partition.CapturedState;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.partition.state.StateTruncation;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.ProducerBudget;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class SavedQueuesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final QueueChange LOCK =
            new QueueChange.Put(new RecordRange(0, 10, 1, new RecordRange.Lock(7, 0, 30_000, true, false, true), 0));

    private final MemoryPartitionStates store = new MemoryPartitionStates();
    private final CommittedProducers producers = new CommittedProducers(1_000, Saved.NONE, _ -> null);
    private final PartitionStateSaver saver =
            new PartitionStateSaver(GROUP, producers, store, new ProducerBudget(0, 1 << 20, 1 << 20), Runnable::run);

    /** Locks ten records and accepts three. */
    SavedQueuesTest() {
        apply(1, new QueueChange.Reset(0));
        apply(2, LOCK);
        apply(3, new QueueChange.Finish(0, 3, RecordOutcome.ACCEPTED));
        saver.save();
    }

    private void apply(long index, QueueChange change) {
        QueuePayload payload = new QueuePayload();
        payload.add(1, change);
        producers.applyShare(EntryFrame.control(
                QueuePayload.KIND, index, 1, 10, 0, payload.encode().getFirst()));
    }

    private static QueueState queue(Saved state) {
        return state.queues().decode().find(1);
    }

    @Test
    void replayDoesNotReviveAcceptedRecords() {
        producers.restore(store.load(GROUP));
        apply(2, LOCK);
        assertEquals(7, queue(producers.snapshot()).unfinished());
    }

    @Test
    void aDroppedQueueLeavesNoRow() {
        apply(4, new QueueChange.Drop());
        saver.save();
        assertNull(queue(store.load(GROUP)));
    }

    @Test
    void aReplacementRemovesOldRowsAndRemembersALoss() throws IOException {
        SavedQueues lost = new SavedQueues(List.of(), 5);
        store.replace(GROUP, new Saved(9, List.of()).withQueues(lost));
        assertEquals(lost, store.load(GROUP).queues());

        producers.restore(store.load(GROUP));
        producers.applyLogStart(10, 0, 4);
        assertEquals(5, producers.queuesLostOffset());
        producers.applyLogStart(11, 0, 5);
        saver.save();
        assertEquals(SavedQueues.NONE, store.load(GROUP).queues());
    }

    @Test
    void aLossWithoutQueuesKeepsTheSnapshotReadableByOlderBrokers() throws IOException {
        Saved lost =
                new Saved(9, List.of()).withRemote(RemoteSegments.lost(0, 5)).withQueues(new SavedQueues(List.of(), 5));
        byte[] bytes = PartitionSnapshotCodec.encode(lost).readAllBytes();
        assertEquals(4, ByteBuffer.wrap(bytes).getInt());
        assertEquals(lost, PartitionSnapshotCodec.decode(() -> new ByteArrayInputStream(bytes), _ -> {}));
    }

    @Test
    void aRestoredLogCannotReplaceALostState() {
        var restored = EntryFrame.control(QueuePayload.KIND, 2, 1, 10, 0, new byte[0]);
        producers.applyShare(restored);
        assertEquals(0, producers.queuesLostOffset());

        producers.restore(new Saved(1, List.of()));
        producers.applyShare(restored);
        assertEquals(10, producers.queuesLostOffset());
    }

    @Test
    void aForcedRecoveryForgetsOnlyTheLostOffsets() throws IOException {
        for (Saved state : List.of(
                StateTruncation.truncate(producers, saver, 1, 5).state(),
                StateTruncation.afterPrefix(producers.captureQueues(), 1, 5))) {
            assertEquals(5, queue(state).nextOffset());
            assertEquals(2, queue(state).unfinished());
        }
    }

    @Test
    void aBackupHasTheEarlierCaptureWithoutLocks() throws IOException {
        SavedQueues captured = producers.captureQueues();
        apply(4, new QueueChange.Finish(3, 10, RecordOutcome.ACCEPTED));
        byte[] bytes =
                CapturedState.of(producers, RemoteSegments.NONE, captured).encode(4, 10);
        assertEquals(
                7,
                queue(CapturedState.decode(() -> new ByteArrayInputStream(bytes)))
                        .count(RecordStatus.AVAILABLE));
    }
}
