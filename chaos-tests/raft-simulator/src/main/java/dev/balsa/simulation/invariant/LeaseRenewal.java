package dev.balsa.simulation.invariant;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimNode;
import java.util.Map;
import java.util.TreeMap;

/**
 * I17: a read lease never starts after the election of a later leader, so a deposed leader serves reads for at most one
 * election timeout. This holds at any clock rates, and after a refused connection has lifted stickiness. Nor
 * does a lease start after the last message to the leader was sent, however long that message was delayed.
 */
final class LeaseRenewal extends Invariant {
    /** The first later leader that was elected while a node led {@code term}, and that node's tick at the time. */
    private record Deposed(int term, int byNode, long tick) {}

    private final SimContext context;
    private final Map<Integer, SimNode> leaders = new TreeMap<>();
    private final Map<Integer, Deposed> deposed = new TreeMap<>();

    /** By leader, its tick when a peer last sent it a message. */
    private final Map<Integer, Long> addressedTicks = new TreeMap<>();

    LeaseRenewal(SimContext context) {
        super("I17");
        this.context = context;
    }

    @Override
    public void onSend(SimNode node, Effects.Send send) {
        for (SimNode leader : leaders.values()) {
            if (leader.isLeader() && leader.status().self().equals(send.to())) {
                addressedTicks.put(leader.number(), leader.status().tick());
            }
        }
    }

    @Override
    public void onIteration(Iteration iteration) {
        SimNode node = iteration.node();
        RaftStatus status = iteration.after();
        if (status.role() != Role.LEADER) {
            return;
        }
        if (iteration.before().role() != Role.LEADER || iteration.before().term() != status.term()) {
            onElected(node, status.term());
        }
        if (node.isQuiescent() && status.quorumTick() > iteration.before().quorumTick()) {
            context.reached(RareState.LEASE_RENEWED_BY_PING);
            long addressedTick = addressedTicks.getOrDefault(node.number(), -1L);
            if (status.configuration().voters().size() > 1 && status.quorumTick() > addressedTick) {
                throw violated("n" + node.number() + " renews its lease as of tick " + status.quorumTick()
                        + ", but no peer has sent it a message since tick " + addressedTick);
            }
        }
        Deposed by = deposed.get(node.number());
        if (by != null && by.term() == status.term() && status.committedInTerm() && status.quorumTick() > by.tick()) {
            throw violated("n" + node.number() + " renews its lease of term " + status.term() + " as of tick "
                    + status.quorumTick() + ", but n" + by.byNode() + " replaced it at tick " + by.tick());
        }
    }

    private void onElected(SimNode node, int term) {
        deposed.remove(node.number());
        leaders.put(node.number(), node);
        for (SimNode other : leaders.values()) {
            if (other.isLeader() && other.status().term() < term) {
                deposed.putIfAbsent(
                        other.number(),
                        new Deposed(
                                other.status().term(),
                                node.number(),
                                other.status().tick()));
                if (other.isQuiescent()) {
                    context.reached(RareState.QUIESCENT_LEADER_DEPOSED);
                }
            }
        }
    }
}
