package dev.balsa.simulation.cluster;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The nodes of one simulated cluster and the network between them. */
public final class SimCluster {
    private final SimContext context;
    private final List<SimNode> nodes = new ArrayList<>();
    private final SimNetwork network;
    private final Randomness identities;
    /** The replicas whose disks were lost. */
    private final SortedSet<ReplicaId> lost = new TreeSet<>();

    /** The final contents of each log that was deleted or lost. */
    private final Map<Voter, LogImage> formerLogs = new HashMap<>();

    /** One log of a replica, which is what holds a vote. */
    public record Voter(ReplicaId replica, long logId) {
        public static Voter of(SimNode node) {
            return new Voter(node.id(), node.logId());
        }

        public static Voter in(Configuration configuration, ReplicaId replica) {
            return new Voter(replica, configuration.logIdOf(replica));
        }
    }

    public SimCluster(SimContext context) {
        this.context = context;
        Environment environment = context.environment();
        identities = context.stream("identities");
        List<ReplicaId> ids = new ArrayList<>();
        for (int i = 0; i < environment.nodes(); i++) {
            ids.add(newIdentity(i));
        }
        int members = environment.voters() + environment.learners();
        Configuration initial =
                new Configuration(ids.subList(0, environment.voters()), ids.subList(environment.voters(), members));
        for (int i = 0; i < environment.nodes(); i++) {
            boolean isSpare = i >= environment.nodes() - environment.spares();
            nodes.add(new SimNode(context, i, ids.get(i), isSpare ? Configuration.EMPTY : initial));
        }
        network = new SimNetwork(context, nodes);
        nodes.forEach(node -> node.connect(network));
    }

    private ReplicaId newIdentity(int number) {
        return new ReplicaId(number, new UUID(identities.nextLong(), identities.nextLong()));
    }

    public SimContext context() {
        return context;
    }

    public SimNetwork network() {
        return network;
    }

    public List<SimNode> nodes() {
        return nodes;
    }

    public SimNode node(int number) {
        return nodes.get(number);
    }

    public @Nullable SimNode node(ReplicaId id) {
        for (SimNode node : nodes) {
            if (node.id().equals(id)) {
                return node;
            }
        }
        return null;
    }

    // ---- lost disks ---------------------------------------------------------------------------------------------

    /** Whether the replica's disk was lost. */
    public boolean isLost(ReplicaId id) {
        return lost.contains(id);
    }

    /** The voter's durable log, as of the loss if it was lost. Null for an unknown voter. */
    public @Nullable LogImage diskLog(Voter voter) {
        SimNode node = node(voter.replica());
        return node != null && node.logId() == voter.logId() ? node.disk().log() : formerLogs.get(voter);
    }

    /**
     * Whether Raft must tolerate losing this node's disk: all members agree on the configuration and a majority of
     * voters would remain.
     */
    public boolean survivesLossOf(SimNode node) {
        SimNode leader = leader();
        // A paused leader may have queued membership changes that assume the voters from before the loss.
        if (leader == null || leader.state() != SimNode.State.RUNNING || !isMembershipSettled(leader)) {
            return false;
        }
        List<ReplicaId> voters = leader.status().configuration().voters();
        long lostVoters = voters.stream().filter(this::isLost).count() + (voters.contains(node.id()) ? 1 : 0);
        return lostVoters <= (voters.size() - 1) / 2;
    }

    /** Whether the leader's latest configuration is committed and no member has a competing one. */
    public boolean isMembershipSettled(SimNode leader) {
        long settled = leader.log().lastConfigurationIndex();
        return leader.status().committedInTerm()
                && settled <= leader.status().commitIndex()
                && nodes.stream()
                        .filter(node -> leader.status().configuration().isMember(node.id()))
                        .allMatch(node -> configurationMatches(node.log(), leader)
                                && configurationMatches(node.disk().log(), leader));
    }

    private static boolean configurationMatches(LogImage log, SimNode leader) {
        long index = log.lastConfigurationIndex();
        boolean isInSnapshot =
                index <= Math.max(log.base().index(), leader.log().base().index());
        return isInSnapshot
                || (index <= leader.log().lastConfigurationIndex()
                        && log.termAt(index) == leader.log().termAt(index));
    }

    /** Wipes the node's disk. The node returns as a new replica without a configuration. */
    public void loseDisk(SimNode node) {
        lost.add(node.id());
        loseLog(node, newIdentity(node.number()));
        network.onReplicaIdChanged(node);
        context.reached(RareState.DISK_LOST);
    }

    /** Deletes the log of a running node and starts an empty one, as a broker does in a move and back, or a rebuild. */
    public void deleteLog(SimNode node) {
        loseLog(node, node.id());
        node.start();
        context.reached(RareState.LOG_DELETED);
    }

    private void loseLog(SimNode node, ReplicaId successor) {
        if (node.state() != SimNode.State.DOWN) {
            node.crash(true);
        }
        formerLogs.put(Voter.of(node), node.disk().log());
        node.loseLog(successor, identities.nextLong());
    }

    /** The replicas whose disks were lost. */
    public Set<ReplicaId> lost() {
        return Collections.unmodifiableSet(lost);
    }

    /** The leader with the highest term, or null. */
    public @Nullable SimNode leader() {
        SimNode best = null;
        for (SimNode node : nodes) {
            if (node.isLeader()
                    && (best == null || node.status().term() > best.status().term())) {
                best = node;
            }
        }
        return best;
    }
}
