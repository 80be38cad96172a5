package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.SwarmPlan;
import dev.balsa.chaos.plan.Target;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Trace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Executes a fault plan on simulated machines. */
final class SimulatedInjector {
    /** The ordinary faults, which every seed may have. {@link SwarmPlan} adds those of its features. */
    static final Set<FaultKind> KINDS = Collections.unmodifiableSet(EnumSet.of(
            FaultKind.KILL,
            FaultKind.PAUSE,
            FaultKind.CUT,
            FaultKind.ONE_WAY_CUT,
            FaultKind.BRIDGE,
            FaultKind.ISOLATE,
            FaultKind.LOSS,
            FaultKind.DELAY,
            FaultKind.REORDER,
            FaultKind.RESET,
            FaultKind.POWER_CUT,
            FaultKind.SLOW_SYNC,
            FaultKind.DISK_FULL,
            FaultKind.CRASH_CLIENT));

    private static final long POLL_US = 50_000;

    private static final long REBOOT_US = 300_000;
    /** Per step, so that about a fifth of the shutdowns are interrupted. */
    private static final double SHUTDOWN_CRASH_PROBABILITY = 0.04;

    private final SimulatedCluster cluster;
    private final SimulatedClientContext context;
    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final HistoryRecorder history;
    private final ClockErrors clocks;
    private final List<SimulatedMachine> machines;
    private final LeaderWatcher watcher;
    private final Workloads workloads;
    private final SimulatedAdmin admin;
    private final SimulatedSupervisor supervisor;
    private final SimulatedOperator operator;
    private final DiskCorruption corruption;
    private final ObjectFaults objectFaults;
    private int activeFaults;
    private int begunFaults;
    private boolean isFinished;

    SimulatedInjector(SimulatedCluster cluster, LeaderWatcher watcher, Workloads workloads, SimulatedAdmin admin) {
        this.cluster = cluster;
        this.context = cluster.context();
        this.world = context.world();
        this.network = context.network();
        this.history = cluster.main().history();
        this.clocks = cluster.clocks();
        this.machines = cluster.machines();
        this.watcher = watcher;
        this.workloads = workloads;
        this.admin = admin;
        this.supervisor = new SimulatedSupervisor(world, machines);
        this.operator = new SimulatedOperator(context, supervisor, admin);
        this.corruption = new DiskCorruption(world, machines, supervisor, admin);
        this.objectFaults = new ObjectFaults(cluster);
        admin.extendWaitsWhile(objectFaults::isActive);
    }

    /** Starts the brokers on empty disks, with the plan's bootstrap crashes. */
    void bootstrap(Plan plan) {
        for (PlannedFault planned : plan.duringBootstrap()) {
            List<Integer> brokers = brokers(planned.target());
            history.event(planned.event(FaultPhase.BEGIN, brokers));
            inject(planned, brokers).run();
            history.event(planned.event(FaultPhase.HEAL, brokers));
        }
        for (PlannedFault planned : plan.underLoad()) {
            Fault fault = planned.fault();
            if (fault.kind() == FaultKind.WRONG_CLOCK && fault.is(Parameter.AT_BOOT) && planned.atMs() == 0) {
                brokers(planned.target()).forEach(broker -> machine(broker).setClockError(errorMs(fault)));
            }
        }
        supervisor.startAll();
    }

    /** Starts the plan's clock. It stops while a fault waits for a healthy cluster or runs alone. */
    void schedule(Plan plan) {
        schedule(plan.underLoad(), 0, plan.durationMs());
    }

    /** Whether the plan's time is over and every fault is healed. */
    boolean isFinished() {
        return isFinished;
    }

    /** Returns the number of faults that have begun under load. */
    int begunFaults() {
        return begunFaults;
    }

    /** Whether no fault is active. */
    boolean isIdle() {
        return activeFaults == 0 && supervisor.isIdle();
    }

    private void schedule(List<PlannedFault> remaining, long nowMs, long endMs) {
        if (remaining.isEmpty()) {
            world.queue().in(SimulatedRun.us(Math.max(0, endMs - nowMs)), () -> whenIdle(() -> isFinished = true));
            return;
        }
        PlannedFault planned = remaining.getFirst();
        Runnable next = () -> schedule(remaining.subList(1, remaining.size()), planned.atMs(), endMs);
        Runnable concurrently = () -> {
            begin(planned, () -> {});
            next.run();
        };
        world.queue().in(SimulatedRun.us(planned.atMs() - nowMs), () -> {
            if (planned.fault().kind().isExclusive() || planned.fault().kind() == FaultKind.LASTING_OUTAGE) {
                whenIdle(() -> admin.whenHealthy(false, () -> begin(planned, next)));
            } else if (planned.fault().kind().corruptsDisk()) {
                corruption.whenOver(() -> admin.whenHealthy(false, concurrently));
            } else if (planned.fault().kind() == FaultKind.STRAY_COPY) {
                corruption.whenOver(concurrently);
            } else {
                concurrently.run();
            }
        });
    }

    private void whenIdle(Runnable then) {
        if (isIdle()) {
            then.run();
        } else {
            world.queue().in(POLL_US, () -> whenIdle(then));
        }
    }

    private void begin(PlannedFault planned, Runnable whenHealed) {
        List<Integer> targets = brokers(planned.target());
        OperatorScript script =
                planned.fault().isScripted() ? OperatorScript.of(planned, targets, machines.size()) : null;
        List<Integer> brokers = script == null ? targets : script.affectedBrokers();
        activeFaults++;
        begunFaults++;
        history.event(planned.event(FaultPhase.BEGIN, brokers));
        FaultKind kind = planned.fault().kind();
        if (kind.rollsBack()) {
            context.workload().rollbacks().begin(world.nowMs());
        }
        if (kind == FaultKind.RESTORE_WITHOUT_WITNESS) {
            // A returning witness quarantines its intact directory on purpose.
            machines.forEach(SimulatedMachine::expectQuarantine);
        }
        Runnable healed = () -> {
            activeFaults--;
            history.event(planned.event(FaultPhase.HEAL, brokers));
            if (kind.rollsBack()) {
                context.workload().rollbacks().end(world.nowMs());
                workloads.all().forEach(Workload::afterRollback);
            }
            whenHealed.run();
        };
        if (script != null) {
            operator.execute(script.steps(), healed);
            return;
        }
        switch (kind) {
            case STRAY_COPY ->
                new StrayCopy(context, machines, machine(brokers.getFirst())).run(planned.durationMs(), healed);
            case RESTART -> restart(brokers, planned.durationMs(), healed);
            case ROLLING_RESTART -> restartInTurn(brokers, healed);
            case BIT_FLIP, TRUNCATE -> corruption.run(planned, machine(brokers.getFirst()), healed);
            case HALT -> new HaltFault(world, machines, supervisor, machine(brokers.getFirst())).run(planned, healed);
            case STORE_HANG -> HungStoreProbe.run(context, planned.durationMs(), inject(planned, brokers), healed);
            case OBJECT_CORRUPTION, OBJECT_LOSS, OBJECT_HIDING, STORE_FORK -> objectFaults.run(planned, healed);
            case LASTING_OUTAGE -> new LastingOutage(cluster, supervisor, admin, planned, brokers).run(healed);
            case INTERRUPT_COPY ->
                new CopyWatcher(world, machines, world.random("copy-" + planned.id()))
                        .await(brokers, copy -> healInTime(planned, interrupt(planned.fault(), copy), healed));
            default -> healInTime(planned, inject(planned, brokers), healed);
        }
    }

    private void healInTime(PlannedFault planned, Runnable undo, Runnable healed) {
        world.queue().in(SimulatedRun.us(planned.durationMs()), () -> {
            undo.run();
            healed.run();
        });
    }

    private Runnable interrupt(Fault fault, CopyWatcher.Copy copy) {
        List<Integer> victims = fault.is(Parameter.HITS_LEADER) ? List.of(copy.leader()) : copy.learners();
        world.trace().record(Trace.NO_NODE, "interrupt", copy.leader(), copy);
        return fault.is(Parameter.KILLS)
                ? stop(victims, SimulatedMachine::kill)
                : cut(between(victims, others(victims), true, true));
    }

    /** Shuts the brokers down together, and starts each one this long after its exit. */
    private void restart(List<Integer> brokers, long downMs, Runnable done) {
        Set<Integer> stopped = new HashSet<>(brokers);
        for (int broker : brokers) {
            Runnable start = () -> {
                supervisor.release(broker);
                stopped.remove(broker);
                if (stopped.isEmpty()) {
                    done.run();
                }
            };
            supervisor.stop(
                    broker,
                    machine -> machine.shutDown(
                            SHUTDOWN_CRASH_PROBABILITY, () -> world.queue().in(SimulatedRun.us(downMs), start)));
        }
    }

    private void restartInTurn(List<Integer> brokers, Runnable done) {
        if (brokers.isEmpty()) {
            done.run();
        } else {
            restart(
                    brokers.subList(0, 1),
                    /* downMs= */ 100,
                    () -> admin.whenHealthy(false, () -> restartInTurn(brokers.subList(1, brokers.size()), done)));
        }
    }

    // ---- targets ----

    private List<Integer> brokers(Target target) {
        return target.resolve(context.brokers(), this::holder);
    }

    private int holder(Target.Role role) {
        int all = machines.size();
        return switch (role) {
            case Target.Leader(String partition) -> known(watcher.leader(partition));
            case Target.Follower(String partition, int pick) ->
                1 + (known(watcher.leader(partition)) + pick % Math.max(1, all - 1)) % all;
            case Target.ControllerLeader() -> known(watcher.controller());
            case Target.Coordinator _ -> known(watcher.coordinator());
            case Target.TransactionCoordinator(String id) -> known(watcher.transactionCoordinator(id));
        };
    }

    private static int known(int broker) {
        return Math.max(1, broker);
    }

    private SimulatedMachine machine(int broker) {
        return machines.get(broker - 1);
    }

    // ---- faults ----

    /** Injects a fault and returns the action that heals it. */
    private Runnable inject(PlannedFault planned, List<Integer> brokers) {
        Fault fault = planned.fault();
        return switch (fault.kind()) {
            case KILL -> stop(brokers, SimulatedMachine::kill);
            case POWER_CUT -> stop(brokers, SimulatedMachine::cutPower);
            case PAUSE -> forEach(brokers, supervisor::pause, supervisor::resume);
            case CUT -> cut(between(brokers, others(brokers), true, true));
            case ONE_WAY_CUT ->
                cut(between(brokers, others(brokers), !fault.is(Parameter.INBOUND), fault.is(Parameter.INBOUND)));
            case BRIDGE -> cut(halves(others(brokers)));
            case ISOLATE -> cut(isolation(brokers));
            case LOSS -> degrade(brokers, new SimulatedLink.Degradation(0, 0, fault.get(Parameter.PERCENT), 0));
            case DELAY ->
                degrade(
                        brokers,
                        new SimulatedLink.Degradation(
                                fault.get(Parameter.DELAY_MS), fault.get(Parameter.JITTER_MS), 0, 0));
            case REORDER -> degrade(brokers, new SimulatedLink.Degradation(0, 0, 0, fault.get(Parameter.PERCENT)));
            case BANDWIDTH -> limitRates(brokers, fault.get(Parameter.KILOBITS_PER_SECOND));
            case CPU_LIMIT ->
                forEach(
                        brokers,
                        broker -> machine(broker).addCpuLimit(fault.get(Parameter.SPEED_PERCENT)),
                        broker -> machine(broker).removeCpuLimit(fault.get(Parameter.SPEED_PERCENT)));
            case FLOOD -> OverloadWorkload.flood(context, fault.get(Parameter.RECORDS_PER_SECOND));
            case RESET -> forEach(brokers, network::reset, _ -> {});
            case DISK_FULL ->
                forEach(
                        brokers,
                        broker -> machine(broker).fillDisk(),
                        broker -> machine(broker).freeDisk());
            case SLOW_SYNC ->
                forEach(
                        brokers,
                        broker -> machine(broker).slowSyncs(fault.get(Parameter.DELAY_MS)),
                        broker -> machine(broker).slowSyncs(0));
            case CLOCK_JUMP ->
                forEach(
                        brokers,
                        broker -> jumpClock(broker, fault.get(Parameter.JUMP_MS)),
                        broker -> jumpClock(broker, -fault.get(Parameter.JUMP_MS)));
            case LYING_SYNC -> forEach(brokers, broker -> machine(broker).lieAboutSyncs(), _ -> {});
            case CRASH_CLIENT -> {
                workloads.records().crash(planned.target() instanceof Target.Client(int pick) ? pick : 0);
                yield () -> {};
            }
            case BOOTSTRAP_CRASH ->
                forEach(brokers, broker -> supervisor.crashDuringStartup(broker, fault.get(Parameter.STEP)), _ -> {});
            case STORE_OUTAGE,
                    STORE_DELAY,
                    STORE_ERRORS,
                    STORE_CORRUPTION,
                    STORE_SHORT_LISTINGS,
                    STORE_DENIED_DELETES,
                    STORE_HANG ->
                forEach(
                        brokers,
                        broker -> machine(broker).store().inject(fault),
                        broker -> machine(broker).store().heal(fault));
            case WRONG_CLOCK -> setWrongClocks(brokers, fault);
            case METADATA_CUT -> forEach(brokers, network::cutMetadata, network::healMetadata);
            case CONTROLLER_CUT -> {
                int controller = known(watcher.controller());
                int other = brokers.contains(controller) ? controller % machines.size() + 1 : controller;
                yield cut(between(brokers, List.of(other), true, true));
            }
            default ->
                throw new InvariantViolation("plan", fault.kind().text() + " is not possible in a simulated cluster");
        };
    }

    private static <T> Runnable forEach(List<T> targets, Consumer<T> inject, Consumer<T> heal) {
        targets.forEach(inject);
        return () -> targets.forEach(heal);
    }

    private void jumpClock(int broker, long ms) {
        machine(broker).jumpWallClock(ms);
        clocks.onJump(broker);
    }

    private static long errorMs(Fault wrongClock) {
        return 1_000L * wrongClock.get(Parameter.ERROR_SECONDS);
    }

    private Runnable setWrongClocks(List<Integer> brokers, Fault clock) {
        for (int broker : brokers) {
            if (clock.is(Parameter.AT_BOOT) && !machine(broker).hasWrongClock()) {
                world.queue().in(REBOOT_US, stop(List.of(broker), SimulatedMachine::kill));
            }
            machine(broker).setClockError(errorMs(clock));
        }
        clocks.onChange();
        return clock.is(Parameter.CORRECTED)
                ? () -> {
                    brokers.forEach(broker -> machine(broker).setClockError(0));
                    clocks.onChange();
                }
                : () -> {};
    }

    private Runnable stop(List<Integer> brokers, Consumer<SimulatedMachine> how) {
        return forEach(brokers, broker -> supervisor.stop(broker, how), supervisor::release);
    }

    private record Route(int from, int to) {}

    private List<Integer> others(List<Integer> brokers) {
        return context.brokers().stream().filter(id -> !brokers.contains(id)).toList();
    }

    private static List<Route> between(List<Integer> some, List<Integer> others, boolean out, boolean in) {
        List<Route> routes = new ArrayList<>();
        for (int one : some) {
            for (int other : others) {
                if (out) {
                    routes.add(new Route(one, other));
                }
                if (in) {
                    routes.add(new Route(other, one));
                }
            }
        }
        return routes;
    }

    private static List<Route> halves(List<Integer> brokers) {
        int middle = brokers.size() / 2;
        return between(brokers.subList(0, middle), brokers.subList(middle, brokers.size()), true, true);
    }

    private List<Route> isolation(List<Integer> brokers) {
        List<Route> routes = externalRoutes(brokers);
        for (int i = 0; i < brokers.size(); i++) {
            routes.addAll(between(brokers.subList(i, i + 1), brokers.subList(i + 1, brokers.size()), true, true));
        }
        return routes;
    }

    private Runnable cut(List<Route> routes) {
        routes.forEach(route -> network.cut(route.from(), route.to()));
        return () -> routes.forEach(route -> network.heal(route.from(), route.to()));
    }

    private Runnable limitRates(List<Integer> brokers, int kilobitsPerSecond) {
        return forEach(
                isolation(brokers),
                route -> network.link(route.from(), route.to()).bottleneck().addLimit(kilobitsPerSecond),
                route -> network.link(route.from(), route.to()).bottleneck().removeLimit(kilobitsPerSecond));
    }

    private Runnable degrade(List<Integer> brokers, SimulatedLink.Degradation degradation) {
        return forEach(
                externalRoutes(brokers),
                route -> network.link(route.from(), route.to()).add(degradation),
                route -> network.link(route.from(), route.to()).remove(degradation));
    }

    /** Returns the routes between these brokers and all other brokers and clients. */
    private List<Route> externalRoutes(List<Integer> brokers) {
        List<Integer> allHosts = new ArrayList<>(others(brokers));
        allHosts.addAll(workloads.records().hosts());
        return between(brokers, allHosts, true, true);
    }
}
