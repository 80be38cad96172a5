package dev.balsa.broker.partition.produce;

import dev.balsa.broker.statemachine.StampedEntries;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;

/** Creates a partition's log entries, assigning offsets and append times. */
public final class PartitionEntryFactory extends StampedEntries {
    public PartitionEntryFactory(WallClock clock) {
        super(clock::millis);
    }

    @Override
    protected Entry data(Predecessor previous, long index, int term, Proposal proposal) {
        if (!(proposal instanceof BatchProposal(CheckedBatch batch))) {
            throw new IllegalArgumentException("expected a batch or control proposal, not " + proposal.getClass());
        }
        return EntryFrame.data(
                index,
                term,
                nextOffset(previous),
                batch.recordCount(),
                appendTimeMs(previous),
                batch.maxTimestampMs(),
                batch.bytes());
    }
}
