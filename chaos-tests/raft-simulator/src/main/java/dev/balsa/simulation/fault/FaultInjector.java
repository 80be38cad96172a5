package dev.balsa.simulation.fault;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNetwork;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.Trace;
import dev.balsa.simulation.workload.Administrator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Injects the faults of a plan and heals each when it expires. */
public final class FaultInjector {
    /** An injected fault. Healed once, on expiry or by {@link #healAll}. */
    private static final class ActiveFault {
        private final PlannedFault planned;
        private @Nullable Runnable undo;

        ActiveFault(PlannedFault planned, Runnable undo) {
            this.planned = planned;
            this.undo = undo;
        }

        void run() {
            Runnable once = undo;
            undo = null;
            if (once != null) {
                once.run();
            }
        }
    }

    private final SimCluster cluster;
    private final List<ActiveFault> active = new ArrayList<>();
    private final CrashTriggers crashTriggers;
    private final DegradedDisks degradedDisks;
    private final Administrator administrator;
    private int injectedCount;
    private long nextToken;

    public FaultInjector(SimCluster cluster, Administrator administrator) {
        this.cluster = cluster;
        this.administrator = administrator;
        this.crashTriggers = new CrashTriggers(cluster);
        this.degradedDisks = new DegradedDisks(cluster);
    }

    /** Observers that must be registered with the cluster. */
    public List<ClusterObserver> observers() {
        return List.of(crashTriggers, degradedDisks);
    }

    /** Makes the node's disk permanently full. */
    public void fillDisk(SimNode node) {
        degradedDisks.begin(node, new DiskState(DiskState.Capacity.FULL, false, false));
    }

    public void schedule(FaultPlan plan) {
        for (PlannedFault planned : plan.faults()) {
            cluster.context().queue().at(planned.atUs(), () -> inject(planned));
        }
    }

    /** The number of planned faults that were actually injected. */
    public int injectedCount() {
        return injectedCount;
    }

    /** Heals all active faults and restarts every node that is not running. */
    public void healAll() {
        List.copyOf(active).forEach(this::heal);
        crashTriggers.disable();
        for (SimNode node : cluster.nodes()) {
            restart(node);
        }
    }

    private void inject(PlannedFault planned) {
        Runnable undo = apply(planned.fault());
        if (undo == null) {
            return;
        }
        injectedCount++;
        cluster.context().trace().record(Trace.NO_NODE, "fault", planned.id(), planned);
        ActiveFault activeFault = new ActiveFault(planned, undo);
        active.add(activeFault);
        cluster.context().queue().in(planned.durationUs(), () -> heal(activeFault));
    }

    private void heal(ActiveFault activeFault) {
        if (active.remove(activeFault)) {
            cluster.context()
                    .trace()
                    .record(Trace.NO_NODE, "heal", activeFault.planned.id(), "#" + activeFault.planned.id());
            activeFault.run();
        }
    }

    /** @return an action that heals the fault, or null if it was not applicable */
    private @Nullable Runnable apply(Fault fault) {
        return switch (fault) {
            case Fault.Crash f -> crash(resolve(f.target()), f.connectionsReset());
            case Fault.TriggeredCrash f -> crashTriggers.arm(f);
            case Fault.PowerCut f -> powerCut();
            case Fault.Pause f -> pause(resolve(f.target()));
            case Fault.Isolate f -> isolate(resolve(f.target()), f.connectionsReset());
            case Fault.OneWay f -> oneWay(resolve(f.target()).number(), f.inbound());
            case Fault.Split f -> cut((from, to) -> side(f.side(), from) != side(f.side(), to));
            case Fault.Bridge f -> bridge(resolve(f.bridge()).number(), f.side());
            case Fault.CutLink f ->
                cut((from, to) ->
                        (from == f.from() && to == f.to()) || (f.bothWays() && from == f.to() && to == f.from()));
            case Fault.Loss f -> impair(SimNetwork.Impairment.Kind.LOSS, f.probability());
            case Fault.Duplication f -> impair(SimNetwork.Impairment.Kind.DUPLICATION, f.probability());
            case Fault.Replay f -> impair(SimNetwork.Impairment.Kind.REPLAY, f.probability());
            case Fault.Reordering f -> impair(SimNetwork.Impairment.Kind.REORDERING, (double) f.maxDelayUs());
            case Fault.SlowNetwork f -> addLatency(resolve(f.target()).number(), f.byUs(), cluster.network()::slowDown);
            case Fault.SlowDisk f ->
                addLatency(
                        resolve(f.target()), f.byUs(), (node, by) -> node.disk().slowDown(by));
            case Fault.DiskStall f -> stall(resolve(f.target()));
            case Fault.DiskFailure f -> failDisk(resolve(f.target()));
            case Fault.DegradedDisk f -> degradedDisks.begin(resolve(f.target()), f.state());
            case Fault.Clock f -> clock(resolve(f.target()), f.factor());
            case Fault.Resign f -> signal(resolve(f.target()), node -> node.offer(new Input.Resign()));
            case Fault.SpuriousDisconnect f -> spuriousDisconnect(resolve(f.target()), f.peer(), f.refused());
            case Fault.DiskLoss f -> loseDisk(resolve(f.target()));
            case Fault.Churn f -> administrator.churn();
            case Fault.Transfer f -> transfer(f);
            case Fault.Retention f -> retention(f);
            case Fault.StaleTimeoutNow f -> staleTimeoutNow(resolve(f.target()));
            case Fault.SlowSegments f ->
                addLatency(
                        resolve(f.target()), f.byUs(), (node, by) -> node.disk().slowDownSegments(by));
        };
    }

    private SimNode resolve(Target target) {
        int size = cluster.nodes().size();
        SimNode leader = cluster.leader();
        SimNode picked = cluster.node(target.pick() % size);
        return switch (target.choice()) {
            case LEADER -> leader != null ? leader : picked;
            case FOLLOWER -> picked == leader ? cluster.node((target.pick() + 1) % size) : picked;
            case ANY -> picked;
        };
    }

    // ---- processes ----------------------------------------------------------------------------------------------

    private @Nullable Runnable crash(SimNode node, boolean connectionsReset) {
        if (node.state() == SimNode.State.DOWN) {
            return null;
        }
        node.crash(connectionsReset);
        return restartAction(node);
    }

    private Runnable powerCut() {
        List<Runnable> undo = new ArrayList<>();
        for (SimNode node : cluster.nodes()) {
            Runnable restart = crash(node, false);
            if (restart != null) {
                undo.add(restart);
            }
        }
        cluster.context().reached(RareState.CRASH_OF_ALL);
        return () -> undo.forEach(Runnable::run);
    }

    /** Returns an action that restarts the node unless it has been restarted in the meantime. */
    static Runnable restartAction(SimNode node) {
        int process = node.process();
        return () -> {
            if (node.process() == process) {
                restart(node);
            }
        };
    }

    private static void restart(SimNode node) {
        switch (node.state()) {
            case RUNNING -> {}
            case PAUSED -> node.resume();
            case HALTED -> {
                node.crash(true);
                node.start();
            }
            case DOWN -> node.start();
        }
    }

    private static @Nullable Runnable pause(SimNode node) {
        if (node.state() != SimNode.State.RUNNING) {
            return null;
        }
        node.pause();
        int process = node.process();
        return () -> {
            if (node.process() == process && node.state() == SimNode.State.PAUSED) {
                node.resume();
            }
        };
    }

    private static Runnable clock(SimNode node, double factor) {
        node.changeClock(factor);
        return () -> node.changeClock(1 / factor);
    }

    private static @Nullable Runnable signal(SimNode node, Consumer<SimNode> signal) {
        if (!node.isUp()) {
            return null;
        }
        signal.accept(node);
        return () -> {};
    }

    private @Nullable Runnable spuriousDisconnect(SimNode node, int peerNumber, boolean refused) {
        SimNode peer = cluster.node(peerNumber);
        if (peer == node) {
            return null;
        }
        Input input = refused ? new Input.ConnectionRefused(peer.id()) : new Input.PeerUnreachable(peer.id());
        return signal(node, target -> target.offer(input));
    }

    // ---- disks --------------------------------------------------------------------------------------------------

    private @Nullable Runnable stall(SimNode node) {
        if (node.disk().isStalled()) {
            return null;
        }
        if (node.isLeader()) {
            cluster.context().reached(RareState.LEADER_STALLED_DISK);
        }
        node.disk().stall();
        return node.disk()::unstall;
    }

    private @Nullable Runnable loseDisk(SimNode node) {
        if (!cluster.survivesLossOf(node)) {
            return null;
        }
        cluster.loseDisk(node);
        administrator.replace(node);
        return restartAction(node);
    }

    private @Nullable Runnable transfer(Fault.Transfer fault) {
        SimNode leader = cluster.leader();
        if (leader == null) {
            return null;
        }
        ReplicaId target =
                fault.toAnyVoter() ? null : cluster.node(fault.target()).id();
        return signal(leader, node -> node.offer(new Input.Transfer(nextToken++, target)));
    }

    private @Nullable Runnable staleTimeoutNow(SimNode node) {
        ReplicaId leader = node.isUp() ? node.status().leader() : null;
        if (leader == null || leader.equals(node.id())) {
            return null;
        }
        cluster.context().reached(RareState.STALE_TIMEOUT_NOW);
        RaftMessage timeoutNow = new RaftMessage.TimeoutNow(node.status().term());
        return signal(node, target -> target.offer(new Input.Received(leader, timeoutNow)));
    }

    private Runnable retention(Fault.Retention fault) {
        boolean[] isOver = new boolean[1];
        retain(fault, isOver);
        return () -> isOver[0] = true;
    }

    private void retain(Fault.Retention fault, boolean[] isOver) {
        cluster.context().queue().in(fault.everyUs(), () -> {
            if (!isOver[0]) {
                cluster.nodes().forEach(node -> node.removeUpTo(node.appliedIndex() - fault.keptEntries()));
                retain(fault, isOver);
            }
        });
    }

    private static @Nullable Runnable failDisk(SimNode node) {
        if (!node.isUp()) {
            return null;
        }
        node.disk().failNextFsync();
        int process = node.process();
        return () -> {
            boolean cancelled = node.disk().cancelFsyncFailure();
            if (!cancelled && node.process() == process && node.state() != SimNode.State.DOWN) {
                node.crash(true);
                node.start();
            }
        };
    }

    // ---- network ------------------------------------------------------------------------------------------------

    /** A connection reset triggers an early election, so a new leader can coexist with the isolated one. */
    private Runnable isolate(SimNode node, boolean connectionsReset) {
        if (connectionsReset) {
            cluster.network().resetConnections(node);
        }
        return cut((from, to) -> from == node.number() || to == node.number());
    }

    private Runnable oneWay(int node, boolean inbound) {
        return cut((from, to) -> inbound ? to == node : from == node);
    }

    private Runnable bridge(int bridge, int side) {
        return cut((from, to) -> from != bridge && to != bridge && side(side, from) != side(side, to));
    }

    private static int side(int mask, int node) {
        return mask >> node & 1;
    }

    private Runnable cut(BiPredicate<Integer, Integer> isCut) {
        List<Runnable> undo = new ArrayList<>();
        int size = cluster.nodes().size();
        for (int from = 0; from < size; from++) {
            for (int to = 0; to < size; to++) {
                if (from != to && isCut.test(from, to)) {
                    int source = from;
                    int sink = to;
                    cluster.network().cut(source, sink);
                    undo.add(() -> cluster.network().heal(source, sink));
                }
            }
        }
        return () -> undo.forEach(Runnable::run);
    }

    private Runnable impair(SimNetwork.Impairment.Kind kind, double strength) {
        SimNetwork.Impairment impairment = new SimNetwork.Impairment(kind, strength);
        cluster.network().add(impairment);
        return () -> cluster.network().remove(impairment);
    }

    private interface Slowdown<T> {
        void by(T target, long us);
    }

    private static <T> Runnable addLatency(T target, long byUs, Slowdown<T> slowdown) {
        slowdown.by(target, byUs);
        return () -> slowdown.by(target, -byUs);
    }
}
