package dev.balsa.broker.replication.retention;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.EntryKind;

/** A control entry proposed to Raft; see {@link dev.balsa.log.entry.ControlPayload}. */
public record ControlProposal(EntryKind kind, byte[] payload) implements Proposal {
    @Override
    public int sizeBytes() {
        return EntryFrame.HEADER_BYTES + payload.length;
    }

    @Override
    public EntryKind.Priority priority() {
        return kind.priority();
    }
}
