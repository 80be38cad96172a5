package dev.balsa.broker.partition.produce;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.Proposal;

/** A record batch proposed to Raft. */
public record BatchProposal(CheckedBatch batch) implements Proposal {
    @Override
    public int sizeBytes() {
        return EntryFrame.HEADER_BYTES + batch.sizeBytes();
    }
}
