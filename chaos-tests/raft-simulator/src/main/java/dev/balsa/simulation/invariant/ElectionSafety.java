package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.SimNode;
import java.util.SortedMap;
import java.util.TreeMap;

/** I1: at most one leader per term (Raft paper, section 5.2), and a new leader is a voter in its own configuration. */
final class ElectionSafety extends Invariant {
    /** Includes the process number, because a restart ends leadership. */
    private record Leader(int node, int process) {}

    private final SortedMap<Integer, Leader> byTerm = new TreeMap<>();

    ElectionSafety() {
        super("I1");
    }

    @Override
    public void onIteration(Iteration iteration) {
        if (iteration.after().role() != Role.LEADER) {
            return;
        }
        SimNode node = iteration.node();
        boolean isNew = iteration.before().role() != Role.LEADER
                || iteration.before().term() != iteration.after().term();
        if (isNew && !isEligible(node, iteration.before(), iteration.after())) {
            throw violated("n" + node.number() + " becomes leader of term "
                    + iteration.after().term() + " but is not a voter in "
                    + iteration.after().configuration());
        }
        Leader now = new Leader(node.number(), node.process());
        Leader first = byTerm.putIfAbsent(iteration.after().term(), now);
        if (first != null && !first.equals(now)) {
            throw violated("term " + iteration.after().term() + " has the leaders " + first + " and " + now);
        }
    }

    /** A voter, or a former voter whose removal is not known to be committed (Raft thesis, section 4.2.2). */
    private static boolean isEligible(SimNode node, RaftStatus before, RaftStatus after) {
        long changedAt = node.log().lastConfigurationIndex();
        Entry earlier = node.log().configurationBefore(changedAt);
        Configuration held = earlier == null ? null : earlier.configuration();
        Configuration previous = held == null ? node.log().snapshot().configuration() : held;
        return after.configuration().isVoter(node.id(), node.logId())
                || (changedAt > before.commitIndex() && previous.isVoter(node.id(), node.logId()));
    }
}
