package dev.balsa.simulation.workload;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Submits membership changes to the current leader: randomly during churn, and to replace a replica after a disk loss.
 * It does not wait for results and relies on the leader to reject invalid requests, but never requests a configuration
 * without a live majority.
 *
 * <p>In half of the runs, churn also works as brokers do: it moves the group to random sets of hosts, down to a single
 * one, and a replica whose removal is committed deletes its log and may later be added again.
 */
public final class Administrator {
    private static final long INTERVAL_MIN_US = 30_000;
    private static final long INTERVAL_MAX_US = 400_000;

    private static final long MOVE_INTERVAL_MAX_US = 100_000;
    private static final int MAX_VOTERS = 7;
    /** Fraction of requests that the leader must reject. */
    private static final double ILLEGAL_SHARE = 0.1;

    /** For each check, the probability that a removed replica deletes its log. */
    private static final double DELETION_CHANCE = 0.5;

    private final SimCluster cluster;
    private final Randomness random;
    /** Numbers of the hosts whose disk was lost. */
    private final List<Integer> wiped = new ArrayList<>();

    private final boolean movesLikeBrokers;
    private List<SimNode> moveTarget = List.of();
    private int churning;
    private boolean isDue;
    private boolean wasUsed;
    private long nextToken;

    public Administrator(SimCluster cluster) {
        this.cluster = cluster;
        this.random = Randomness.stream(cluster.context().seed(), "administrator");
        this.movesLikeBrokers = random.chance(0.5);
    }

    /** @return an action that stops the churn */
    public Runnable churn() {
        churning++;
        scheduleCheck();
        return () -> churning--;
    }

    /** Starts replacing the host's lost replica with its new one. */
    public void replace(SimNode host) {
        wiped.add(host.number());
        scheduleCheck();
    }

    /** Whether membership may have changed during the run. */
    public boolean wasUsed() {
        return wasUsed;
    }

    /** Whether this leader's configuration has no lost replica and every wiped host is a voter again. */
    public boolean isDone(SimNode leader) {
        Configuration configuration = leader.status().configuration();
        return churning == 0
                && membersOf(configuration).stream().noneMatch(cluster::isLost)
                && wiped.stream()
                        .allMatch(number ->
                                configuration.isVoter(cluster.node(number).id()));
    }

    /**
     * Schedules a check. Checks stop once the current leader's configuration is complete, although the next leader may
     * roll it back.
     */
    public void scheduleCheck() {
        wasUsed = true;
        if (!isDue) {
            isDue = true;
            cluster.context()
                    .queue()
                    .in(
                            random.between(INTERVAL_MIN_US, movesLikeBrokers ? MOVE_INTERVAL_MAX_US : INTERVAL_MAX_US),
                            this::act);
        }
    }

    private void act() {
        isDue = false;
        SimNode leader = cluster.leader();
        if (leader == null || !isDone(leader)) {
            scheduleCheck();
        }
        if (leader == null) {
            return;
        }
        Configuration current = leader.status().configuration();
        boolean isMoving =
                churning > 0 && movesLikeBrokers && membersOf(current).stream().noneMatch(cluster::isLost);
        if (isMoving) {
            deleteRemovedLogs(leader);
        }
        List<Configuration> choices = isMoving && random.chance(0.9)
                ? moveChanges(current)
                : churning > 0 && random.chance(0.5) ? randomChanges(current) : repairChanges(current);
        if (!choices.isEmpty()) {
            leader.offer(new Input.ChangeMembership(nextToken++, random.pick(choices)));
        }
    }

    /** A log that holds a later configuration than the leader's may have been added again. */
    private void deleteRemovedLogs(SimNode leader) {
        long changedAt = leader.log().lastConfigurationIndex();
        if (!leader.status().committedInTerm() || changedAt > leader.status().commitIndex()) {
            return;
        }
        for (SimNode node : cluster.nodes()) {
            if (node != leader
                    && node.state() == SimNode.State.RUNNING
                    && !leader.status().configuration().isMember(node.id())
                    && node.log().lastConfigurationIndex() <= changedAt
                    && node.disk().log().lastConfigurationIndex() <= changedAt
                    && random.chance(DELETION_CHANCE)) {
                cluster.deleteLog(node);
            }
        }
    }

    /** Adds all hosts of the target before it removes the others, and then draws another target. */
    private List<Configuration> moveChanges(Configuration current) {
        List<ReplicaId> target = moveTarget.stream().map(SimNode::id).toList();
        List<Configuration> choices = new ArrayList<>();
        for (ReplicaId replica : target) {
            if (!current.isMember(replica)) {
                choices.add(withLearner(current, replica));
            } else if (!current.isVoter(replica)) {
                choices.add(withVoter(without(current, replica), replica));
            }
        }
        if (choices.isEmpty() && !target.isEmpty()) {
            membersOf(current).stream()
                    .filter(member -> !target.contains(member))
                    .forEach(member -> choices.add(without(current, member)));
        }
        if (choices.isEmpty()) {
            List<SimNode> hosts = new ArrayList<>(cluster.nodes());
            random.shuffle(hosts);
            moveTarget = hosts.subList(0, random.between(1, Math.min(hosts.size(), 3)));
        }
        return choices;
    }

    private List<Configuration> repairChanges(Configuration current) {
        List<Configuration> choices = new ArrayList<>();
        for (ReplicaId member : membersOf(current)) {
            if (cluster.isLost(member)) {
                choices.add(without(current, member));
            }
        }
        for (int number : wiped) {
            ReplicaId successor = cluster.node(number).id();
            if (!current.isMember(successor)) {
                choices.add(withLearner(current, successor));
            } else if (!current.isVoter(successor)) {
                choices.add(withVoter(without(current, successor), successor));
            }
        }
        return choices;
    }

    private List<Configuration> randomChanges(Configuration current) {
        boolean mayRemoveVoter = current.voters().size() > (movesLikeBrokers ? 1 : 2)
                && current.voters().stream().noneMatch(cluster::isLost);
        if (mayRemoveVoter && random.chance(ILLEGAL_SHARE)) {
            return illegalChanges(current);
        }
        List<Configuration> choices = new ArrayList<>();
        for (SimNode node : cluster.nodes()) {
            ReplicaId id = node.id();
            if (!current.isMember(id)) {
                choices.add(withLearner(current, id));
            } else if (!current.isVoter(id)) {
                choices.add(without(current, id));
                if (current.voters().size() < MAX_VOTERS) {
                    choices.add(withVoter(without(current, id), id));
                }
            } else if (mayRemoveVoter) {
                choices.add(without(current, id));
                choices.add(withLearner(without(current, id), id));
            }
        }
        return choices;
    }

    /** Changes that swap a voter in one step or add a voter directly. */
    private List<Configuration> illegalChanges(Configuration current) {
        List<Configuration> choices = new ArrayList<>();
        ReplicaId nonMember = nonMember(current);
        if (nonMember != null) {
            choices.add(withVoter(current, nonMember));
            choices.add(withVoter(without(current, current.voters().getLast()), nonMember));
        }
        return choices;
    }

    private @Nullable ReplicaId nonMember(Configuration current) {
        for (SimNode node : cluster.nodes()) {
            if (!current.isMember(node.id())) {
                return node.id();
            }
        }
        return null;
    }

    private static List<ReplicaId> membersOf(Configuration configuration) {
        List<ReplicaId> members = new ArrayList<>(configuration.voters());
        members.addAll(configuration.learners());
        return members;
    }

    private static Configuration without(Configuration current, ReplicaId member) {
        List<ReplicaId> voters = new ArrayList<>(current.voters());
        List<ReplicaId> learners = new ArrayList<>(current.learners());
        voters.remove(member);
        learners.remove(member);
        return new Configuration(voters, learners);
    }

    private static Configuration withVoter(Configuration current, ReplicaId voter) {
        List<ReplicaId> voters = new ArrayList<>(current.voters());
        voters.add(voter);
        return new Configuration(voters, current.learners());
    }

    private static Configuration withLearner(Configuration current, ReplicaId learner) {
        List<ReplicaId> learners = new ArrayList<>(current.learners());
        learners.add(learner);
        return new Configuration(current.voters(), learners);
    }
}
