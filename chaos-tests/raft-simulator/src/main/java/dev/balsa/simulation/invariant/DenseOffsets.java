package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.oracle.CommittedLog;

/** I12: record offsets are contiguous from 0 in every log, and only data entries consume them. */
final class DenseOffsets extends Invariant implements CommittedLog.Listener {
    private final CommittedLog committed;

    DenseOffsets(CommittedLog committed) {
        super("I12");
        this.committed = committed;
    }

    @Override
    public void onIteration(Iteration iteration) {
        Persist write = iteration.write();
        if (write == null) {
            return;
        }
        LogImage log = iteration.node().log();
        for (Entry entry : write.entries()) {
            Predecessor before = log.before(entry.index());
            if (before != null) {
                check(iteration.node(), entry, SimEntryFactory.nextOffset(before));
            }
        }
    }

    @Override
    public void onCommitted(SimNode by, Entry entry) {
        long before = entry.index() - 1;
        check(by, entry, committed.has(before) ? SimEntryFactory.nextOffset(committed.get(before)) : 0);
    }

    private void check(SimNode node, Entry entry, long expectedOffset) {
        if (SimEntryFactory.baseOffset(entry) != expectedOffset) {
            throw violated("n" + node.number() + " has " + entry + " at offset " + SimEntryFactory.baseOffset(entry)
                    + ", the entry before ends at " + expectedOffset);
        }
        if ((entry.kind() == EntryKind.DATA) != (SimEntryFactory.records(entry) > 0)) {
            throw violated(entry + " takes " + SimEntryFactory.records(entry) + " offsets");
        }
    }
}
