package dev.balsa.simulation;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.simulation.cluster.Environment;
import dev.balsa.simulation.cluster.LogImage;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import dev.balsa.simulation.fault.FaultInjector;
import dev.balsa.simulation.oracle.ClientHistory;
import dev.balsa.simulation.oracle.CommittedLog;
import dev.balsa.simulation.oracle.ReadHistory;
import dev.balsa.simulation.workload.Administrator;
import dev.balsa.simulation.workload.Clients;
import dev.balsa.simulation.workload.Readers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks liveness after the fault phase. All faults are healed, but in some runs a minority stays crashed, partitioned,
 * stalled or out of disk space. Within a time limit, lost replicas must be replaced, writes, reads and a leadership
 * transfer must succeed, the logs must converge, and leadership must be stable.
 */
final class LivenessPhase {
    record Components(
            SimCluster cluster,
            FaultInjector injector,
            Administrator administrator,
            Clients clients,
            Readers readers,
            ClientHistory history,
            ReadHistory reads,
            CommittedLog committed) {}

    private static final int FRESH_WRITES = 5;
    private static final int FRESH_READS = 2;
    /** Timeout for each condition, in maximum election timeouts of the slowest clock. */
    private static final int TIMEOUT_ELECTIONS = 15;

    private static final long EXTRA_COMMITS_US = 600_000_000;
    private static final int STABLE_ELECTIONS = 3;
    private static final int TRANSFER_ATTEMPTS = 3;
    private static final int IN_FLIGHT_ENTRIES = 20;
    private static final double MINORITY_SHARE = 0.3;

    private final Components components;
    private final SimCluster cluster;
    private final EventQueue queue;
    private final CommittedLog committed;
    private final Randomness random;
    private final long minCommits;
    private final long electionUs;
    private final long shortestElectionUs;
    private final List<SimNode> alive = new ArrayList<>();
    /** The nodes whose logs are checked. Excludes observers that discover the leader later and may still lag. */
    private List<SimNode> converged = List.of();

    LivenessPhase(Components components, long minCommits) {
        this.components = components;
        this.cluster = components.cluster;
        this.queue = cluster.context().queue();
        this.committed = components.committed;
        this.minCommits = minCommits;
        this.random = Randomness.stream(cluster.context().seed(), "liveness");
        Environment environment = cluster.context().environment();
        double slowest = environment.clockRates().stream().reduce(1.0, Math::max);
        double fastest = environment.clockRates().stream().reduce(1.0, Math::min);
        shortestElectionUs = (long) (environment.settings().electionTicksMin() * Environment.TICK_US * fastest);
        electionUs = (long) (environment.settings().electionTicksMax() * Environment.TICK_US * slowest);
    }

    void run() {
        components.injector.healAll();
        cluster.context().trace().record(Trace.NO_NODE, "healed", 0, "");
        alive.addAll(cluster.nodes());
        // The quorum may need a node that was down for the whole run.
        long timeoutUs = TIMEOUT_ELECTIONS * electionUs + catchUpUs(committed.lastIndex());
        if (components.administrator.wasUsed()) {
            settleMembership(timeoutUs);
        } else if (random.chance(MINORITY_SHARE)) {
            loseMinority(
                    cluster.nodes().subList(0, cluster.context().environment().voters()));
        }
        transferToFailedVoter(timeoutUs);
        long firstFresh = components.history.attempts();
        await(
                "fresh writes are acknowledged",
                timeoutUs,
                () -> components.history.ackedFrom(firstFresh) >= FRESH_WRITES);
        long readsBefore = components.reads.completed();
        await("fresh reads complete", timeoutUs, () -> components.reads.completed() >= readsBefore + FRESH_READS);
        checkLeadershipTransfer();
        await("enough commits", EXTRA_COMMITS_US, () -> committed.lastIndex() >= minCommits);
        components.clients.stop();
        components.readers.stop();
        await("all logs are equal, committed and durable", timeoutUs, this::hasConverged);
        checkStableLeadership();
        checkLogs();
        if (cluster.context().usesSessions()) {
            checkQuiescence(timeoutUs);
        }
        components.history.close();
    }

    /** Upper bound on the time to replicate this many entries to an empty node without pipelining. */
    private long catchUpUs(long entries) {
        Environment environment = cluster.context().environment();
        long bytes = entries * environment.clients().maxEntryBytes();
        long appends = Math.min(entries, 2 * bytes / environment.settings().maxAppendBytes() + 1);
        double retryUs =
                environment.disk().failedReads() * 2 * environment.settings().heartbeatTicks() * Environment.TICK_US;
        return appends
                * ((long) retryUs
                        + environment.disk().readMaxUs()
                        + environment.disk().fsyncMaxUs()
                        + 2 * environment.network().latencyMaxUs()
                        + 2 * environment.host().iterationDelayMaxUs());
    }

    // ---- members ------------------------------------------------------------------------------------------------

    private void settleMembership(long timeoutUs) {
        // Pause writes: an empty replica cannot catch up with a load that is faster than its disk.
        components.clients.pause();
        await("lost replicas are replaced", (1 + cluster.lost().size()) * timeoutUs, () -> {
            SimNode leader = cluster.leader();
            if (leader != null && components.administrator.isDone(leader)) {
                return cluster.isMembershipSettled(leader);
            }
            components.administrator.scheduleCheck();
            return false;
        });
        components.clients.resume();
        if (!cluster.lost().isEmpty()) {
            cluster.context().reached(RareState.LOST_REPLICA_REPLACED);
        }
        SimNode leader = cluster.leader();
        if (leader != null && random.chance(MINORITY_SHARE)) {
            List<SimNode> voters = new ArrayList<>();
            for (ReplicaId voter : leader.status().configuration().voters()) {
                voters.add(cluster.node(voter.brokerId()));
            }
            loseMinority(voters);
        }
    }

    private void loseMinority(List<SimNode> voters) {
        List<SimNode> candidates = new ArrayList<>(voters);
        random.shuffle(candidates);
        for (SimNode lost : candidates.subList(0, (voters.size() - 1) / 2)) {
            cluster.context().reached(RareState.MINORITY_LEFT_DEAD);
            alive.remove(lost);
            switch (random.between(0, 3)) {
                case 0 -> lost.crash(random.chance(0.5));
                case 1 -> isolate(lost.number());
                case 2 -> {
                    cluster.context().trace().record(lost.number(), "full", 0, "permanently");
                    components.injector.fillDisk(lost);
                }
                default -> {
                    cluster.context().trace().record(lost.number(), "stall", 0, "permanently");
                    lost.disk().stall();
                }
            }
        }
    }

    private void isolate(int lost) {
        cluster.context().trace().record(lost, "isolate", 0, "permanently");
        for (SimNode other : cluster.nodes()) {
            cluster.network().cut(lost, other.number());
            cluster.network().cut(other.number(), lost);
        }
    }

    // ---- progress -----------------------------------------------------------------------------------------------

    /** Requests a transfer to a permanently failed voter. The leader must not wait for it forever. */
    private void transferToFailedVoter(long timeoutUs) {
        if (alive.size() == cluster.nodes().size()) {
            return;
        }
        await("there is a leader", timeoutUs, () -> liveLeader() != null);
        SimNode leader = liveLeader();
        for (SimNode node : cluster.nodes()) {
            if (leader != null && !alive.contains(node)) {
                leader.offer(new Input.Transfer(-2, node.id()));
                return;
            }
        }
    }

    private @Nullable SimNode liveLeader() {
        SimNode leader = cluster.leader();
        return leader != null && alive.contains(leader) && leader.status().committedInTerm() ? leader : null;
    }

    /** A transfer to any voter under load must finish within an election timeout plus the target's catch-up time. */
    private void checkLeadershipTransfer() {
        SimNode leader = cluster.leader();
        if (leader == null) {
            return;
        }
        Configuration configuration = leader.status().configuration();
        if (alive.stream().noneMatch(node -> node != leader && configuration.isVoter(node.id()))) {
            return;
        }
        long lastEverywhere = alive.stream()
                .filter(node -> configuration.isVoter(node.id()))
                .mapToLong(node -> node.disk().log().lastIndex())
                .min()
                .orElse(0);
        long lag = Math.max(0, leader.log().lastIndex() - lastEverywhere);
        // The target must also replicate entries that arrive before the leader stops accepting proposals.
        boolean isInTime = 2 * catchUpUs(lag + IN_FLIGHT_ENTRIES) < shortestElectionUs;
        long timeoutUs = cluster.network().backlogUs()
                + (isInTime ? electionUs : TRANSFER_ATTEMPTS * (electionUs + catchUpUs(lag)));
        long[] nextTryUs = new long[1];
        await("leadership is transferred", timeoutUs, () -> {
            // Retry, since an attempt fails if the target needs longer than an election timeout to catch up.
            if (leader.isLeader() && queue.nowUs() >= nextTryUs[0]) {
                leader.offer(new Input.Transfer(-1, null));
                nextTryUs[0] = queue.nowUs() + electionUs;
            }
            SimNode next = cluster.leader();
            return next != null && next != leader && next.status().committedInTerm();
        });
    }

    private void await(String condition, long timeoutUs, BooleanSupplier isDone) {
        long deadlineUs = queue.nowUs() + timeoutUs;
        while (!isDone.getAsBoolean()) {
            if (queue.nowUs() >= deadlineUs) {
                throw new InvariantViolation(
                        "liveness",
                        "timed out after " + timeoutUs / 1_000_000 + " s: " + condition + "; " + describe());
            }
            queue.runUntil(queue.nowUs() + Environment.TICK_US);
        }
    }

    private boolean hasConverged() {
        SimNode leader = cluster.leader();
        if (leader == null || !alive.contains(leader)) {
            return false;
        }
        long last = leader.log().lastIndex();
        converged = replicationTargets(leader);
        for (SimNode node : converged) {
            RaftStatus status = node.status();
            boolean isEqual = status.term() == leader.status().term()
                    && (node == leader || !node.isLeader())
                    && status.lastIndex() == last
                    && status.lastTerm() == leader.status().lastTerm()
                    && status.commitIndex() == last
                    && node.appliedIndex() == last;
            if (!isEqual) {
                return false;
            }
        }
        return true;
    }

    /** Live members, and observers whose configuration includes the leader. */
    private List<SimNode> replicationTargets(SimNode leader) {
        Configuration configuration = leader.status().configuration();
        return alive.stream()
                .filter(node -> configuration.isMember(node.id()) || observes(node, leader))
                .toList();
    }

    private static boolean observes(SimNode node, SimNode leader) {
        Configuration known = node.status().configuration();
        return !known.isMember(node.id()) && known.isVoter(leader.id());
    }

    /** No replica may disrupt an idle cluster, including one that is unaware of its removal. */
    private void checkStableLeadership() {
        SimNode leader = cluster.leader();
        if (leader == null) {
            throw new InvariantViolation("liveness", "leadership was lost in a healthy cluster; " + describe());
        }
        int term = leader.status().term();
        queue.runUntil(queue.nowUs() + STABLE_ELECTIONS * electionUs);
        Configuration configuration = leader.status().configuration();
        for (SimNode node : alive) {
            boolean isMember = configuration.isMember(node.id());
            if (cluster.leader() != leader || (isMember && node.status().term() != term)) {
                throw new InvariantViolation("liveness", "leadership is unstable in a healthy cluster; " + describe());
            }
            if (!isMember && node.log().lastConfigurationIndex() > 0) {
                cluster.context().reached(RareState.REMOVED_REPLICA_IDLE);
            }
        }
    }

    /** An idle group must quiesce, and must then replace a failed leader although no client wakes it. */
    private void checkQuiescence(long timeoutUs) {
        SimNode leader = cluster.leader();
        // Observers keep the leader awake, and so does a member that responds but cannot store entries.
        if (leader == null
                || alive.size() < cluster.nodes().size()
                || !alive.stream()
                        .allMatch(node -> leader.status().configuration().isMember(node.id()))) {
            return;
        }
        await("the idle group quiesces", timeoutUs, () -> alive.stream().allMatch(SimNode::isQuiescent));
        if (leader.status().configuration().voters().size() < 3) {
            return;
        }
        alive.remove(leader);
        switch (random.between(0, 3)) {
            case 0 -> leader.crash(true);
            case 1 -> {
                // A firewall that resets connections: the followers elect a successor while the leader is still
                // quiescent.
                isolate(leader.number());
                alive.forEach(node -> node.offer(new Input.ConnectionRefused(leader.id())));
            }

            case 2 -> leader.crash(false);
            default -> isolate(leader.number());
        }
        await("the quiescent leader is replaced", timeoutUs, () -> liveLeader() != null && !leader.isLeader());
        cluster.context().reached(RareState.QUIESCENT_LEADER_REPLACED);
    }

    private void checkLogs() {
        SimNode leader = cluster.leader();
        if (leader == null) {
            return;
        }
        for (SimNode node : converged) {
            LogImage log = node.disk().log();
            for (long index = log.base().index() + 1; index <= committed.lastIndex(); index++) {
                boolean isSame = log.has(index)
                        && Arrays.equals(
                                log.get(index).frame(), committed.get(index).frame());
                if (!isSame) {
                    throw new InvariantViolation(
                            "liveness", "n" + node.number() + " does not have the committed " + committed.get(index));
                }
            }
            boolean hasState = cluster.context().environment().hasState();
            if (hasState && node.stateDigest() != committed.digest(node.appliedIndex())) {
                throw new InvariantViolation(
                        "liveness", "n" + node.number() + " has a divergent state at " + node.appliedIndex());
            }
            Configuration configuration = leader.status().configuration();
            if (!configuration.isMember(node.id())) {
                cluster.context().reached(RareState.OBSERVER_CAUGHT_UP);
            } else if (!configuration.isVoter(node.id())) {
                cluster.context().reached(RareState.LEARNER_CAUGHT_UP);
            }
        }
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        text.append(components.history.acked())
                .append(" acked, ")
                .append(committed.lastIndex())
                .append(" committed, lost ")
                .append(cluster.lost());
        for (SimNode node : cluster.nodes()) {
            text.append("\n  n")
                    .append(node.number())
                    .append(' ')
                    .append(node.state())
                    .append(alive.contains(node) ? " " : " (lost) ")
                    .append(node.status());
        }
        return text.toString();
    }
}
