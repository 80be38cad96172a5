package dev.balsa.raft.runtime;

import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;

/**
 * Wraps entry factory exceptions to distinguish a bad proposal, which leaves the core intact, from a fatal failure of
 * the core itself.
 */
record GuardedEntryFactory(EntryFactory entries) implements EntryFactory {
    /** The application could not create an entry from a proposal. */
    static final class EntryCreationException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        EntryCreationException(RuntimeException cause) {
            super(cause);
        }
    }

    @Override
    public Entry create(Predecessor previous, long index, int term, Proposal proposal) {
        try {
            return entries.create(previous, index, term, proposal);
        } catch (RuntimeException e) {
            throw new EntryCreationException(e);
        }
    }

    @Override
    public Entry noop(Predecessor previous, long index, int term) {
        return entries.noop(previous, index, term);
    }

    @Override
    public byte[] snapshotContext(Entry entry) {
        return entries.snapshotContext(entry);
    }

    @Override
    public Entry configuration(Predecessor previous, long index, int term, Configuration configuration) {
        return entries.configuration(previous, index, term, configuration);
    }
}
