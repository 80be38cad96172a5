package dev.balsa.simulation.oracle;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.membership.MembershipChange;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.cluster.StateDigest;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The global committed log, taken from the first node to commit each entry. Must be registered before the invariant
 * checkers so that they see it up to date.
 */
public final class CommittedLog implements ClusterObserver {
    /** Notified once per entry, when the first node commits it. */
    public interface Listener {
        void onCommitted(SimNode by, Entry entry);
    }

    private final SimContext context;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Integer> commitTerms = new ArrayList<>();
    private final List<Long> digests = new ArrayList<>();
    private final List<Listener> listeners = new ArrayList<>();
    private @Nullable Configuration newest;

    public CommittedLog(SimContext context) {
        this.context = context;
    }

    public void addListener(Listener listener) {
        listeners.add(listener);
    }

    public long lastIndex() {
        return entries.size();
    }

    public boolean has(long index) {
        return index >= 1 && index <= entries.size();
    }

    /** The state after this entry. */
    public long digest(long index) {
        return index == 0 ? StateDigest.INITIAL : digests.get((int) index - 1);
    }

    public Entry get(long index) {
        return entries.get((int) index - 1);
    }

    /**
     * The term in which the entry was committed, which may exceed its own. A paused process may still lead or follow in
     * an older term, where later commits do not bind it.
     */
    public int commitTerm(long index) {
        return commitTerms.get((int) index - 1);
    }

    @Override
    public void onStarted(SimNode node) {
        extend(node);
    }

    @Override
    public void onIteration(Iteration iteration) {
        extend(iteration.node());
        if (iteration.after().commitIndex() > iteration.before().commitIndex()) {
            recordRareStates(iteration);
        }
    }

    private void extend(SimNode node) {
        long commitIndex = node.status().commitIndex();
        while (lastIndex() < commitIndex) {
            long next = lastIndex() + 1;
            if (!node.log().has(next)) {
                throw new InvariantViolation(
                        "I15",
                        "n" + node.number() + " commits up to " + commitIndex + " but its log ends at "
                                + node.log().lastIndex());
            }
            append(node, node.log().get(next), node.status().term());
        }
    }

    void append(SimNode by, Entry entry, int commitTerm) {
        entries.add(entry);
        commitTerms.add(commitTerm);
        digests.add(StateDigest.after(digest(entry.index() - 1), entry));
        Configuration configuration = entry.configuration();
        if (configuration != null) {
            onConfigurationCommitted(by.log().snapshot().configuration(), configuration);
        }
        for (Listener listener : listeners) {
            listener.onCommitted(by, entry);
        }
    }

    private void onConfigurationCommitted(Configuration initial, Configuration next) {
        context.reached(RareState.CONFIGURATION_COMMITTED);
        MembershipChange change = MembershipChange.between(newest == null ? initial : newest, next);
        newest = next;
        if (change == null) {
            return;
        }
        switch (change.kind()) {
            case PROMOTE -> context.reached(RareState.LEARNER_PROMOTED);
            case DEMOTE, REMOVE_VOTER -> context.reached(RareState.VOTER_DEMOTED_OR_REMOVED);
            case ADD_LEARNER, REMOVE_LEARNER, ADD_VOTER -> {}
        }
    }

    private void recordRareStates(Iteration iteration) {
        SimNode node = iteration.node();
        long commitIndex = iteration.after().commitIndex();
        if (commitIndex > node.disk().log().lastIndex()) {
            context.reached(
                    node.isLeader()
                            ? RareState.COMMITTED_BEFORE_LEADER_DURABLE
                            : RareState.FOLLOWER_COMMITTED_BEFORE_DURABLE);
        }
        long first = iteration.before().commitIndex() + 1;
        if (node.isLeader()
                && has(first)
                && get(first).term() < iteration.after().term()) {
            context.reached(RareState.OLD_TERM_ENTRY_COMMITTED);
        }
    }
}
