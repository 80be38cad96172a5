package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.SimNode;

/**
 * I15: base &lt;= applied &lt;= min(commit, durable) &lt;= last on every node, and the entry at the core's durable
 * index is on disk.
 */
final class IndexOrder extends Invariant {
    IndexOrder() {
        super("I15");
    }

    @Override
    public void onStarted(SimNode node) {
        check(node, node.status(), node.status());
    }

    @Override
    public void onIteration(Iteration iteration) {
        check(iteration.node(), iteration.before(), iteration.after());
    }

    /** @param earlier the status when the state machine could last apply entries */
    private void check(SimNode node, RaftStatus earlier, RaftStatus status) {
        LogImage onDisk = node.disk().log();
        long durable = status.durableIndex();
        boolean isInstallingSnapshot = durable < status.baseIndex();
        boolean wasInstallingSnapshot = earlier.durableIndex() < earlier.baseIndex();
        boolean isOrdered = (wasInstallingSnapshot || earlier.baseIndex() <= node.appliedIndex())
                && node.appliedIndex() <= Math.min(status.commitIndex(), durable)
                && Math.max(status.commitIndex(), durable) <= status.lastIndex();
        if (!isOrdered) {
            throw violated("n" + node.number() + " has applied " + node.appliedIndex() + " with " + status);
        }
        if (isInstallingSnapshot || durable < onDisk.base().index()) {
            // A log reset is in flight, or the core has yet to learn of a deletion. Either way the entry is committed.
            return;
        }
        if (onDisk.termAt(durable) < 0 || onDisk.termAt(durable) != node.log().termAt(durable)) {
            throw violated("n" + node.number() + " considers index " + durable + " of term "
                    + node.log().termAt(durable) + " durable, but its disk has term " + onDisk.termAt(durable)
                    + " there and ends at " + onDisk.lastIndex());
        }
    }
}
