package dev.balsa.broker.replication.statemachine;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import java.time.InstantSource;

/** Creates the log entries of a state machine. */
public final class RecordEntryFactory extends StampedEntries {
    public RecordEntryFactory(InstantSource wallClock) {
        super(wallClock::millis);
    }

    @Override
    protected Entry data(Predecessor previous, long index, int term, Proposal proposal) {
        if (!(proposal instanceof RecordProposal records)) {
            throw new IllegalArgumentException("expected a record or control proposal, not " + proposal.getClass());
        }
        return EntryFrame.data(
                index,
                term,
                nextOffset(previous),
                records.recordCount(),
                appendTimeMs(previous),
                records.timestampMs(),
                records.batch());
    }
}
