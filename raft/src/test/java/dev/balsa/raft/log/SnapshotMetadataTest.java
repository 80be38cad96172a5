package dev.balsa.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SnapshotMetadataTest {
    private static final Configuration ONE = Configuration.ofVoters(List.of(new ReplicaId(1, new UUID(0, 1))));

    private static SnapshotMetadata snapshot(long configurationIndex, byte... context) {
        return new SnapshotMetadata(new EntryId(7, 2), configurationIndex, ONE, context);
    }

    @Test
    void comparesByValue() {
        assertEquals(snapshot(3, (byte) 1), snapshot(3, (byte) 1));
        assertEquals(snapshot(3, (byte) 1).hashCode(), snapshot(3, (byte) 1).hashCode());
        assertNotEquals(snapshot(3, (byte) 1), snapshot(3, (byte) 2));
        assertNotEquals(snapshot(3), snapshot(2));
        SnapshotChunk chunk = new SnapshotChunk(snapshot(3), 4, new byte[] {1, 2}, false);
        assertEquals(chunk, new SnapshotChunk(snapshot(3), 4, new byte[] {1, 2}, false));
        assertNotEquals(chunk, new SnapshotChunk(snapshot(3), 4, new byte[] {1, 3}, false));
        assertEquals(6, chunk.end());
    }

    @Test
    void rejectsInvalidArguments() {
        assertThrows(IllegalArgumentException.class, () -> snapshot(8), "configuration index after the snapshot");
        assertThrows(IllegalArgumentException.class, () -> snapshot(-1));
        assertThrows(
                IllegalArgumentException.class, () -> snapshot(0, new byte[SnapshotMetadata.MAX_CONTEXT_BYTES + 1]));
        assertThrows(IllegalArgumentException.class, () -> new SnapshotChunk(snapshot(0), -1, new byte[0], true));
    }
}
