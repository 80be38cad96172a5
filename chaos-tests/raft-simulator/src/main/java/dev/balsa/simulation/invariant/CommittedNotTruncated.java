package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.oracle.CommittedLog;

/**
 * I9: no truncation or snapshot install discards a committed entry, whether or not the replica knows it is committed. A
 * replica in a term before the committing one is exempt, since its copy was not part of the quorum.
 */
final class CommittedNotTruncated extends Invariant {
    private final CommittedLog committed;

    CommittedNotTruncated(CommittedLog committed) {
        super("I9");
        this.committed = committed;
    }

    @Override
    public void onWrite(SimNode node, RaftStatus before, RaftStatus after, Persist write) {
        SnapshotMetadata snapshot = write.snapshot();
        if (snapshot != null) {
            checkSnapshotInstall(node, before, after.term(), snapshot.id().index());
            return;
        }
        long from = write.truncateFrom();
        if (from == 0 || !node.log().has(from)) {
            return;
        }
        if (from <= before.commitIndex()) {
            throw violated("n" + node.number() + " truncates from " + from + " below its commit index "
                    + before.commitIndex());
        }
        if (isCommitted(node, from, after.term())) {
            throw violated("n" + node.number() + " truncates the committed " + committed.get(from));
        }
    }

    /** A snapshot replaces the whole log, so the log must have no committed entry after the snapshot index. */
    private void checkSnapshotInstall(SimNode node, RaftStatus before, int term, long snapshotIndex) {
        if (isCommitted(node, snapshotIndex + 1, term) || before.commitIndex() > snapshotIndex) {
            throw violated("n" + node.number() + " installs a snapshot at " + snapshotIndex + " with commit index "
                    + before.commitIndex() + " and a log that ends at "
                    + node.log().lastIndex());
        }
    }

    /** Whether the node's entry at this index was committed in this term or earlier. */
    private boolean isCommitted(SimNode node, long index, int term) {
        return node.log().has(index)
                && committed.has(index)
                && committed.get(index).term() == node.log().termAt(index)
                && committed.commitTerm(index) <= term;
    }
}
