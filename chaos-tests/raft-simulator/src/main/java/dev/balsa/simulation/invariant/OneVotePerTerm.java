package dev.balsa.simulation.invariant;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.SimCluster.Voter;
import dev.balsa.simulation.cluster.SimNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * I2: a replica votes at most once per term, even across crashes, and a leader has the votes of a majority. Covers
 * votes that were sent, counted or persisted.
 */
final class OneVotePerTerm extends Invariant {
    /** By voter, then by term. A host that has lost its log is another voter. */
    private final Map<Voter, SortedMap<Integer, ReplicaId>> votes = new HashMap<>();

    OneVotePerTerm() {
        super("I2");
    }

    @Override
    public void onSend(SimNode node, Effects.Send send) {
        if (send.message() instanceof RaftMessage.VoteResponse response && response.granted()) {
            recordVote(node, response.term(), send.to());
        }
    }

    @Override
    public void onIteration(Iteration iteration) {
        if (iteration.after().role() == Role.LEADER && iteration.before().role() != Role.LEADER) {
            recordVote(
                    iteration.node(), iteration.after().term(), iteration.node().id());
            checkElected(iteration.node(), iteration.after());
        }
    }

    private void checkElected(SimNode leader, RaftStatus status) {
        List<ReplicaId> voters = status.configuration().voters();
        int granted = 0;
        for (ReplicaId voter : voters) {
            if (leader.id()
                    .equals(votesOf(Voter.in(status.configuration(), voter)).get(status.term()))) {
                granted++;
            }
        }
        if (granted <= voters.size() / 2) {
            throw violated("n" + leader.number() + " leads term " + status.term() + " with the votes of " + granted
                    + " of " + voters.size() + " voters");
        }
    }

    @Override
    public void onDiskChanged(SimNode node) {
        HardState state = node.disk().hardState();
        if (state.votedFor() != null) {
            recordVote(node, state.term(), state.votedFor());
        }
    }

    private SortedMap<Integer, ReplicaId> votesOf(Voter voter) {
        return votes.computeIfAbsent(voter, id -> new TreeMap<>());
    }

    private void recordVote(SimNode node, int term, ReplicaId candidate) {
        ReplicaId first = votesOf(Voter.of(node)).putIfAbsent(term, candidate);
        if (first != null && !first.equals(candidate)) {
            throw violated("n" + node.number() + " votes for " + candidate + " and for " + first + " in term " + term);
        }
    }
}
