package dev.balsa.bench.groups;

import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;

/** Creates empty entries, since idle groups only append each leader's no-op. */
final class EmptyEntryFactory implements EntryFactory {
    private static final int FRAME_BYTES = 48;

    @Override
    public Entry create(Predecessor previous, long index, int term, Proposal proposal) {
        return new Entry(index, term, EntryKind.DATA, new byte[FRAME_BYTES], null);
    }

    @Override
    public Entry noop(Predecessor previous, long index, int term) {
        return new Entry(index, term, EntryKind.NOOP, new byte[FRAME_BYTES], null);
    }

    @Override
    public byte[] snapshotContext(Entry entry) {
        return new byte[0];
    }

    @Override
    public Entry configuration(Predecessor previous, long index, int term, Configuration configuration) {
        return new Entry(index, term, EntryKind.CONFIGURATION, new byte[FRAME_BYTES], configuration);
    }
}
