package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;
import java.util.function.LongSupplier;

/**
 * Derives each entry's offset and append time from its predecessor, so truncation needs no rollback here. Append times
 * decrease only after an entry that a wrong clock has dated in the future.
 */
public abstract class StampedEntries implements EntryFactory {
    private static final byte[] NO_PAYLOAD = {};

    private final LongSupplier stampMs;

    /** @param stampMs supplies {@link ClusterTime#stampMs} */
    protected StampedEntries(LongSupplier stampMs) {
        this.stampMs = stampMs;
    }

    /**
     * Creates the entry for a data proposal.
     *
     * @throws IllegalArgumentException if the proposal type is unsupported
     */
    protected abstract Entry data(Predecessor previous, long index, int term, Proposal proposal);

    @Override
    public final Entry create(Predecessor previous, long index, int term, Proposal proposal) {
        return proposal instanceof ControlProposal(EntryKind kind, byte[] payload)
                ? control(kind, previous, index, term, payload)
                : data(previous, index, term, proposal);
    }

    @Override
    public final Entry noop(Predecessor previous, long index, int term) {
        return control(EntryKind.NOOP, previous, index, term, NO_PAYLOAD);
    }

    @Override
    public final byte[] snapshotContext(Entry entry) {
        return AppendState.after(entry).encode();
    }

    @Override
    public final Entry configuration(Predecessor previous, long index, int term, Configuration configuration) {
        return control(EntryKind.CONFIGURATION, previous, index, term, configuration.encode());
    }

    private Entry control(EntryKind kind, Predecessor previous, long index, int term, byte[] payload) {
        return EntryFrame.control(kind, index, term, nextOffset(previous), appendTimeMs(previous), payload);
    }

    protected static long nextOffset(Predecessor previous) {
        return AppendState.after(previous).nextOffset();
    }

    protected final long appendTimeMs(Predecessor previous) {
        return ClusterTime.next(AppendState.after(previous).appendTimeMs(), stampMs.getAsLong());
    }
}
