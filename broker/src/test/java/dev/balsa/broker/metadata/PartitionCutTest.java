package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionCutTest {
    private static final MetadataRecord.PartitionCut RECORD =
            new MetadataRecord.PartitionCut(new RaftGroupId(1), new LogCut(100, 20));

    @Test
    void cutSurvivesTheLogTheStoredImageAndAReassignment() throws Exception {
        assertEquals(RECORD, decode(MetadataRecordCodec.encode(RECORD)));

        List<ReplicaId> replicas = List.of(new ReplicaId(1, new UUID(1, 1)));
        PartitionImage moved = new PartitionImage(0, RECORD.group(), replicas)
                .withCut(RECORD.cut())
                .withTarget(List.of(2), replicas)
                .withReplicas(replicas);
        assertEquals(List.of(RECORD.cut()), moved.cuts());
        var stored = new MetadataRecord.PartitionCreated(new UUID(2, 2), moved);
        assertEquals(stored, decode(MetadataRecordCodec.encode(stored)));
    }

    private static MetadataRecord decode(byte[] bytes) throws MetadataFormatException {
        return MetadataRecordCodec.decode(ByteBuffer.wrap(bytes));
    }
}
