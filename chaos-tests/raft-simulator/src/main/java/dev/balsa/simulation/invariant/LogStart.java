package dev.balsa.simulation.invariant;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.SimCluster.Voter;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.oracle.CommittedLog;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * I13: the log base never decreases or exceeds the commit index, and its snapshot (term, offset, configuration, state)
 * matches the committed log.
 */
final class LogStart extends Invariant {
    private final SimContext context;
    private final CommittedLog committed;
    /** The log base of each log, which must survive crashes. */
    private final Map<Voter, Long> starts = new HashMap<>();

    LogStart(SimContext context, CommittedLog committed) {
        super("I13");
        this.context = context;
        this.committed = committed;
    }

    @Override
    public void onStarted(SimNode node) {
        check(node);
    }

    @Override
    public void onIteration(Iteration iteration) {
        check(iteration.node());
        if (iteration.after().baseIndex() > iteration.after().commitIndex()) {
            throw violated("n" + iteration.node().number() + " has log base "
                    + iteration.after().baseIndex() + " and has committed up to "
                    + iteration.after().commitIndex());
        }
    }

    @Override
    public void onDiskChanged(SimNode node) {
        check(node);
    }

    private void check(SimNode node) {
        SnapshotMetadata snapshot = node.disk().log().snapshot();
        long index = snapshot.id().index();
        Long before = starts.put(Voter.of(node), index);
        if (before != null && before == index) {
            return;
        }
        if (before != null && index < before) {
            throw violated("n" + node.number() + " has log base " + index + ", down from " + before);
        }
        if (index > 0) {
            checkSnapshot(node, snapshot);
        }
    }

    private void checkSnapshot(SimNode node, SnapshotMetadata snapshot) {
        long index = snapshot.id().index();
        if (!committed.has(index)) {
            throw violated("n" + node.number() + " starts its log " + snapshot + ", which is not committed");
        }
        Entry entry = committed.get(index);
        boolean isSame = entry.term() == snapshot.id().term()
                && Arrays.equals(snapshot.context(), SimEntryFactory.contextAfter(entry))
                && hasCommittedConfiguration(snapshot);
        if (!isSame) {
            throw violated("n" + node.number() + " starts its log " + snapshot + " with " + snapshot.configuration()
                    + " of entry " + snapshot.configurationIndex() + ", but the committed entry is " + entry);
        }
    }

    private boolean hasCommittedConfiguration(SnapshotMetadata snapshot) {
        for (long index = snapshot.id().index(); index > snapshot.configurationIndex(); index--) {
            if (committed.get(index).configuration() != null) {
                return false;
            }
        }
        if (snapshot.configurationIndex() == 0) {
            return true;
        }
        Configuration expected = committed.get(snapshot.configurationIndex()).configuration();
        return snapshot.configuration().equals(expected);
    }

    @Override
    public void onSnapshotInstalled(SimNode node, SnapshotMetadata snapshot) {
        long index = snapshot.id().index();
        if (context.environment().hasState() && node.stateDigest() != committed.digest(index)) {
            throw violated("n" + node.number() + " installs a snapshot at " + index
                    + " that differs from the committed state");
        }
    }
}
