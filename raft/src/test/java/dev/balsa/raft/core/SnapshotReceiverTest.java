package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import org.junit.jupiter.api.Test;

class SnapshotReceiverTest {
    private static final SnapshotMetadata SNAPSHOT = snapshot(9);

    private final SnapshotReceiver receiver = new SnapshotReceiver();

    private static SnapshotMetadata snapshot(long index) {
        return new SnapshotMetadata(new EntryId(index, 1), 0, Replicas.voters(1), new byte[0]);
    }

    private Effects.StageSnapshot stage(long position, int bytes, boolean isLast) {
        return receiver.stage(new SnapshotChunk(SNAPSHOT, position, new byte[bytes], isLast));
    }

    @Test
    void completesWhenLastChunkIsStaged() {
        receiver.begin(3, SNAPSHOT);
        assertTrue(receiver.isReceiving(3, SNAPSHOT));
        assertFalse(receiver.isReceiving(4, SNAPSHOT));
        assertFalse(receiver.isReceiving(3, snapshot(10)));
        Effects.StageSnapshot first = stage(0, 5, false);
        assertTrue(receiver.isStaging());
        assertEquals(0, receiver.position(), "not staged yet");
        assertTrue(receiver.onStaged(new Input.SnapshotStaged(first.stagingId(), 5)));
        assertEquals(5, receiver.position());
        assertNull(receiver.completedSnapshot());
        Effects.StageSnapshot last = stage(5, 2, true);
        assertNull(receiver.completedSnapshot(), "still staging");
        assertTrue(receiver.onStaged(new Input.SnapshotStaged(last.stagingId(), 7)));
        assertEquals(SNAPSHOT, receiver.completedSnapshot());
    }

    @Test
    void ignoresChunksOfOtherTransfers() {
        receiver.begin(3, SNAPSHOT);
        Effects.StageSnapshot old = stage(0, 5, true);
        assertFalse(receiver.onStaged(new Input.SnapshotStaged(old.stagingId(), 4)), "wrong position");
        receiver.begin(4, SNAPSHOT);
        Effects.StageSnapshot now = stage(0, 5, true);
        assertFalse(receiver.onStaged(new Input.SnapshotStaged(old.stagingId(), 5)));
        assertNull(receiver.completedSnapshot());
        receiver.reset();
        assertFalse(receiver.onStaged(new Input.SnapshotStaged(now.stagingId(), 5)));
        assertFalse(receiver.isReceiving(4, SNAPSHOT));
    }
}
