package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.SimNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * I4: two logs with an entry of the same index and term are identical up to it (Raft paper, section 5.3). Checked
 * inductively: an (index, term) always has the same bytes and previous term. Also checks that each core's last entry is
 * the last one it wrote.
 */
final class LogMatching extends Invariant {
    private record Known(Entry entry, int previousTerm) {}

    /** By index, then by term. */
    private final List<SortedMap<Integer, Known>> known = new ArrayList<>();

    LogMatching() {
        super("I4");
    }

    @Override
    public void onIteration(Iteration iteration) {
        LogImage log = iteration.node().log();
        if (iteration.write() != null) {
            for (Entry entry : iteration.write().entries()) {
                check(iteration.node(), entry, log.termAt(entry.index() - 1));
            }
        }
        RaftStatus after = iteration.after();
        if (after.lastIndex() != log.lastIndex() || after.lastTerm() != log.lastTerm()) {
            throw violated("n" + iteration.node().number() + " reports that its log ends at "
                    + new EntryId(after.lastIndex(), after.lastTerm()) + " but it wrote "
                    + new EntryId(log.lastIndex(), log.lastTerm()));
        }
    }

    private void check(SimNode node, Entry entry, int previousTerm) {
        while (known.size() <= entry.index()) {
            known.add(new TreeMap<>());
        }
        Known first = known.get((int) entry.index()).putIfAbsent(entry.term(), new Known(entry, previousTerm));
        if (first == null) {
            return;
        }
        if (first.previousTerm != previousTerm) {
            throw violated("n" + node.number() + " has " + entry + " after an entry of term " + previousTerm
                    + ", elsewhere it follows term " + first.previousTerm);
        }
        if (!Arrays.equals(first.entry.frame(), entry.frame())) {
            throw violated("n" + node.number() + " has different bytes in " + entry + " than those written first");
        }
    }
}
