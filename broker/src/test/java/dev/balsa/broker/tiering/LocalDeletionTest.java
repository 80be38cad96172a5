package dev.balsa.broker.tiering;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.TestStates;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalDeletionTest implements DerivedState {
    private long durableIndex = 8;
    private boolean isFlushRequested;

    @Override
    public long durableIndex() {
        return durableIndex;
    }

    @Override
    public void flushSoon() {
        isFlushRequested = true;
    }

    @Test
    void deletesOnlySegmentsThatTheSnapshotFileLists() {
        FakeLog log = new FakeLog(ReplicaFixture.descriptor(new RaftGroupId(1), "orders", 0));
        RemoteSegment segment = new RemoteSegment(new SegmentExtent(0, 10, 100, 1, 2), 3, 4, 5, 6);
        PartitionState state = new TestStates(1, new TieringSection()).state;
        state.restore(new SavedState(9, RemoteSegments.of(List.of(segment), 0).toRows()));
        LocalDeletion deletion = new LocalDeletion(log, state, this);
        deletion.onReported(20);

        assertFalse(deletion.poll());
        assertFalse(deletion.poll());
        assertTrue(isFlushRequested);
        assertEquals(0, log.releasedOffset);

        durableIndex = 9;
        deletion.poll();
        assertEquals(10, log.releasedOffset);
    }
}
