package dev.balsa.simulation.invariant;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.oracle.CommittedLog;
import java.util.Set;
import java.util.TreeSet;

/**
 * I14: a log has at most one uncommitted configuration, a leader appends one only after committing in its term,
 * consecutive configurations have overlapping majorities, and each replica uses the latest one in its log (Raft thesis,
 * section 4.1).
 */
final class ConfigurationChanges extends Invariant {
    private final CommittedLog committed;

    ConfigurationChanges(CommittedLog committed) {
        super("I14");
        this.committed = committed;
    }

    @Override
    public void onStarted(SimNode node) {
        checkActiveConfiguration(node, node.status());
    }

    @Override
    public void onIteration(Iteration iteration) {
        Persist write = iteration.write();
        if (write == null) {
            return;
        }
        checkActiveConfiguration(iteration.node(), iteration.after());
        for (Entry entry : write.entries()) {
            Configuration next = entry.configuration();
            if (next != null) {
                checkAppended(iteration.node(), entry, next);
            }
        }
    }

    private void checkActiveConfiguration(SimNode node, RaftStatus status) {
        Configuration newest = node.log().configuration();
        if (!newest.equals(status.configuration())) {
            throw violated(
                    "n" + node.number() + " uses " + status.configuration() + ", the newest in its log is " + newest);
        }
    }

    private void checkAppended(SimNode node, Entry entry, Configuration next) {
        LogImage log = node.log();
        Entry before = log.configurationBefore(entry.index());
        if (before != null && before.index() > committed.lastIndex()) {
            throw violated("n" + node.number() + " has " + entry + " after " + before
                    + ", but the highest commit index is " + committed.lastIndex());
        }
        long firstOfTerm = entry.index();
        while (log.termAt(firstOfTerm - 1) == entry.term()) {
            firstOfTerm--;
        }
        if (firstOfTerm == entry.index() || firstOfTerm > committed.lastIndex()) {
            throw violated("n" + node.number() + " has " + entry + " before an entry of its term has committed");
        }
        Configuration previous = before == null ? log.snapshot().configuration() : before.configuration();
        if (previous != null && !previous.voters().isEmpty() && !overlap(previous, next)) {
            throw violated("n" + node.number() + " goes from " + previous + " to " + next
                    + ", whose majorities need not share a voter");
        }
    }

    private static boolean overlap(Configuration one, Configuration other) {
        Set<ReplicaId> all = new TreeSet<>(one.voters());
        all.addAll(other.voters());
        return majority(one) + majority(other) > all.size();
    }

    /** Deliberately independent of the core's quorum arithmetic, which is under test. */
    private static int majority(Configuration configuration) {
        int voters = configuration.voters().size();
        int majority = 0;
        while (2 * majority <= voters) {
            majority++;
        }
        return majority;
    }
}
