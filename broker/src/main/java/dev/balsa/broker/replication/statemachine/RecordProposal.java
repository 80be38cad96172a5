package dev.balsa.broker.replication.statemachine;

import dev.balsa.raft.core.Proposal;
import java.nio.ByteBuffer;

/**
 * State machine records proposed as one log entry.
 *
 * @param batch the encoded record batch
 */
public record RecordProposal(ByteBuffer batch, int recordCount, long timestampMs) implements Proposal {
    @Override
    public int sizeBytes() {
        return batch.remaining();
    }
}
