package dev.balsa.broker.partition.produce;

import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.replication.statemachine.StampedEntries;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.common.record.BatchStamp;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;

/** Creates a partition's log entries, assigning offsets and append times. */
public final class PartitionEntryFactory extends StampedEntries {
    private final ClusterClock clock;

    public PartitionEntryFactory(ClusterClock clock) {
        super(() -> clock.now().stampMs());
        this.clock = clock;
    }

    @Override
    protected Entry data(Predecessor previous, long index, int term, Proposal proposal) {
        if (!(proposal instanceof BatchProposal(CheckedBatch batch))) {
            throw new IllegalArgumentException("expected a batch or control proposal, not " + proposal.getClass());
        }
        long appendTimeMs = appendTimeMs(previous);
        boolean isLogAppendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME;
        long timestampMs = isLogAppendTime ? logAppendTimeMs(appendTimeMs) : batch.maxTimestampMs();
        return EntryFrame.data(
                index,
                term,
                nextOffset(previous),
                batch.offsetCount(),
                appendTimeMs,
                timestampMs,
                isLogAppendTime ? BatchStamp.withTimestamp(batch.bytes(), true, timestampMs) : batch.bytes());
    }

    /**
     * While the time is in doubt, retention counts from the latest plausible one, but clients get the most likely one.
     */
    private long logAppendTimeMs(long appendTimeMs) {
        return ClusterTime.next(appendTimeMs, clock.now().estimateMs());
    }
}
