package dev.balsa.simulation.invariant;

import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.oracle.CommittedLog;

/** I7: the commit index never decreases within a process, and covers only globally committed entries. */
final class CommitMonotonic extends Invariant {
    private final CommittedLog committed;

    CommitMonotonic(CommittedLog committed) {
        super("I7");
        this.committed = committed;
    }

    @Override
    public void onStarted(SimNode node) {
        check(node, node.log().base().index(), node.status().commitIndex());
    }

    @Override
    public void onIteration(Iteration iteration) {
        long before = iteration.before().commitIndex();
        long after = iteration.after().commitIndex();
        if (after < before) {
            throw violated(
                    "n" + iteration.node().number() + " decreases its commit index from " + before + " to " + after);
        }
        check(iteration.node(), before, after);
    }

    private void check(SimNode node, long before, long after) {
        // Entries before the log start are checked by I13.
        for (long index = Math.max(before + 1, node.log().base().index()); index > 0 && index <= after; index++) {
            if (node.log().termAt(index) != committed.get(index).term()) {
                throw violated("n" + node.number() + " commits an entry of term "
                        + node.log().termAt(index) + " at index " + index + " where " + committed.get(index)
                        + " is committed");
            }
        }
    }
}
