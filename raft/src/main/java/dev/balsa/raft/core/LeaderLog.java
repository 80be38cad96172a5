package dev.balsa.raft.core;

import dev.balsa.raft.Check;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;

/** Appends a leader's entries for one term and limits their uncommitted bytes. */
final class LeaderLog {
    /** Admitted beyond the limit, since the data that fills it may be waiting for a control entry to free a disk. */
    static final int CONTROL_RESERVE_BYTES = 16 << 10;

    private final GroupState state;
    private final long firstIndex;
    private long uncommittedBytes;
    private long uncommittedControlBytes;

    LeaderLog(GroupState state) {
        this.state = state;
        this.firstIndex = state.log.lastIndex() + 1;
    }

    /** Always true if nothing is uncommitted, so that a proposal larger than the limit is not rejected forever. */
    boolean hasCapacityFor(List<? extends Proposal> proposals) {
        long bytes = 0;
        boolean hasData = false;
        for (Proposal proposal : proposals) {
            bytes += proposal.sizeBytes();
            hasData |= proposal.priority() != EntryKind.Priority.CONTROL;
        }
        return uncommittedBytes == 0
                || uncommittedBytes + bytes <= state.settings.maxUncommittedBytes()
                || (!hasData && uncommittedControlBytes + bytes <= CONTROL_RESERVE_BYTES);
    }

    /** @return the index of the first appended entry */
    long append(List<? extends Proposal> proposals, Effects out) {
        long first = state.log.lastIndex() + 1;
        // Create all entries first, so that a factory failure leaves the log unchanged.
        for (Entry entry : createEntries(proposals)) {
            append(entry, out);
        }
        return first;
    }

    private List<Entry> createEntries(List<? extends Proposal> proposals) {
        List<Entry> entries = new ArrayList<>(proposals.size());
        Predecessor previous = state.log.last();
        long index = state.log.lastIndex();
        for (Proposal proposal : proposals) {
            index++;
            Entry entry = state.entryFactory.create(previous, index, state.term(), proposal);
            if (entry.index() != index || entry.term() != state.term()) {
                throw new IllegalStateException("entry factory returned " + entry + " although index " + index
                        + " of term " + state.term() + " was requested");
            }
            entries.add(entry);
            previous = entry;
        }
        return entries;
    }

    void appendNoop(Effects out) {
        append(state.entryFactory.noop(state.log.last(), state.log.lastIndex() + 1, state.term()), out);
    }

    /** @return the entry's index */
    long append(Configuration configuration, Effects out) {
        long index = state.log.lastIndex() + 1;
        append(state.entryFactory.configuration(state.log.last(), index, state.term(), configuration), out);
        return index;
    }

    private void append(Entry entry, Effects out) {
        Check.that(
                entry.term() == state.term(),
                "new entry {} has term {}, expected the leader's term {}",
                entry.index(),
                entry.term(),
                state.term());
        state.append(entry, out);
        uncommittedBytes += entry.sizeBytes();
        uncommittedControlBytes += controlBytes(entry);
    }

    /** Releases the bytes of the entries in {@code (before, index]}, which are about to be committed. */
    void onCommit(long before, long index) {
        for (long i = Math.max(before + 1, firstIndex); i <= index; i++) {
            Entry entry = state.log.get(i);
            uncommittedBytes -= entry.sizeBytes();
            uncommittedControlBytes -= controlBytes(entry);
        }
    }

    private static int controlBytes(Entry entry) {
        return entry.kind().isClientLoad() ? 0 : entry.sizeBytes();
    }
}
