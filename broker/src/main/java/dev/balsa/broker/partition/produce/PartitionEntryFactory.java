package dev.balsa.broker.partition.produce;

import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.statemachine.StampedEntries;
import dev.balsa.common.record.BatchStamp;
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
        long appendTimeMs = appendTimeMs(previous);
        boolean isLogAppendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME;
        return EntryFrame.data(
                index,
                term,
                nextOffset(previous),
                batch.recordCount(),
                appendTimeMs,
                isLogAppendTime ? appendTimeMs : batch.maxTimestampMs(),
                isLogAppendTime ? BatchStamp.withTimestamp(batch.bytes(), true, appendTimeMs) : batch.bytes());
    }
}
