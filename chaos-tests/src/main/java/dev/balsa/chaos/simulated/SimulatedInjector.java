package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Executes a fault plan on simulated machines. */
final class SimulatedInjector {
    /** The fault kinds that a simulated cluster supports. */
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
            FaultKind.CLOCK_JUMP,
            FaultKind.CRASH_CLIENT));

    private static final long POLL_US = 50_000;

    private static final long REBOOT_US = 300_000;

    private final SimulatedClientContext context;
    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final SimulatedHistory history;
    private final List<SimulatedMachine> machines;
    private final LeaderWatcher watcher;
    private final SimulatedWorkload workload;
    private final SimulatedAdmin admin;
    private final SimulatedSupervisor supervisor;
    private final SimulatedOperator operator;
    private int activeFaults;
    private int begunFaults;
    private boolean isFinished;

    SimulatedInjector(
            SimulatedClientContext context,
            SimulatedHistory history,
            List<SimulatedMachine> machines,
            LeaderWatcher watcher,
            SimulatedWorkload workload,
            SimulatedAdmin admin) {
        this.context = context;
        this.world = context.world();
        this.network = context.network();
        this.history = history;
        this.machines = machines;
        this.watcher = watcher;
        this.workload = workload;
        this.admin = admin;
        this.supervisor = new SimulatedSupervisor(world, machines);
        this.operator = new SimulatedOperator(world, supervisor, admin);
    }

    /** Starts the brokers on empty disks, with the plan's bootstrap crashes. */
    void bootstrap(Plan plan) {
        for (PlannedFault planned : plan.duringBootstrap()) {
            List<Integer> brokers = brokers(planned.target());
            note(planned, FaultPhase.BEGIN, brokers);
            inject(planned, brokers).run();
            note(planned, FaultPhase.HEAL, brokers);
        }
        for (PlannedFault planned : plan.underLoad()) {
            if (planned.fault() instanceof Fault.WrongClock clock && clock.atBoot() && planned.atMs() == 0) {
                brokers(planned.target()).forEach(broker -> machine(broker).setClockError(1_000L * clock.seconds()));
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
            if (planned.fault().kind().isExclusive()) {
                whenIdle(() -> admin.whenHealthy(false, () -> begin(planned, next)));
            } else if (planned.fault().kind().awaitsHealth()) {
                admin.whenHealthy(false, concurrently);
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
                planned.fault() instanceof Fault.Operator ? OperatorScript.of(planned, targets, machines.size()) : null;
        List<Integer> brokers = script == null ? targets : script.affectedBrokers();
        activeFaults++;
        begunFaults++;
        note(planned, FaultPhase.BEGIN, brokers);
        Runnable healed = () -> {
            activeFaults--;
            note(planned, FaultPhase.HEAL, brokers);
            whenHealed.run();
        };
        if (script != null) {
            operator.execute(script.steps(), healed);
            return;
        }
        if (planned.fault() instanceof Fault.StrayCopy) {
            new StrayCopy(context, machines, machine(brokers.getFirst())).run(planned.durationMs(), healed);
            return;
        }
        Runnable undo = inject(planned, brokers);
        world.queue().in(SimulatedRun.us(planned.durationMs()), () -> {
            undo.run();
            healed.run();
        });
    }

    private void note(PlannedFault planned, FaultPhase phase, List<Integer> brokers) {
        history.event(new HistoryEvent.Fault(
                planned.id(), phase, PlanText.fault(planned.fault()), PlanText.target(planned.target()), brokers));
    }

    // ---- targets ----

    private List<Integer> brokers(Target target) {
        int all = machines.size();
        return switch (target) {
            case Target.Leader(String partition) -> List.of(known(watcher.leader(partition)));
            case Target.Follower(String partition, int pick) ->
                List.of(1 + (known(watcher.leader(partition)) + pick % (all - 1)) % all);
            case Target.ControllerLeader() -> List.of(known(watcher.controller()));
            case Target.Coordinator _ -> List.of(known(watcher.coordinator()));
            case Target.TransactionCoordinator(String id) -> List.of(known(watcher.transactionCoordinator(id)));
            case Target.Broker(int id) -> List.of(id);
            case Target.One(int pick) -> some(pick, 1);
            case Target.Minority(int pick) -> some(pick, Math.max(1, (all - 1) / 2));
            case Target.Majority(int pick) -> some(pick, (all - 1) / 2 + 1);
            case Target.All() -> some(0, all);
            case Target.Client _ -> List.of();
        };
    }

    private static int known(int broker) {
        return Math.max(1, broker);
    }

    private List<Integer> some(int pick, int count) {
        List<Integer> chosen = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            chosen.add(1 + (pick + i) % machines.size());
        }
        return chosen;
    }

    private SimulatedMachine machine(int broker) {
        return machines.get(broker - 1);
    }

    // ---- faults ----

    /** Injects a fault and returns the action that heals it. */
    private Runnable inject(PlannedFault planned, List<Integer> brokers) {
        return switch (planned.fault()) {
            case Fault.Kill _ -> stop(brokers, SimulatedMachine::kill);
            case Fault.PowerCut _ -> stop(brokers, SimulatedMachine::cutPower);
            case Fault.Pause _ -> pause(brokers);
            case Fault.Cut _ -> cut(between(brokers, others(brokers), true, true));
            case Fault.OneWayCut(boolean isInbound) -> cut(between(brokers, others(brokers), !isInbound, isInbound));
            case Fault.Bridge _ -> cut(halves(others(brokers)));
            case Fault.Isolate _ -> cut(isolation(brokers));
            case Fault.Loss(int percent) -> degrade(brokers, new SimulatedLink.Degradation(0, 0, percent, 0));
            case Fault.Delay(int delayMs, int jitterMs) ->
                degrade(brokers, new SimulatedLink.Degradation(delayMs, jitterMs, 0, 0));
            case Fault.Reorder(int percent) -> degrade(brokers, new SimulatedLink.Degradation(0, 0, 0, percent));
            case Fault.Reset _ -> {
                brokers.forEach(network::reset);
                yield () -> {};
            }
            case Fault.SlowSync(int delayMs) -> {
                brokers.forEach(broker -> machine(broker).slowSyncs(delayMs));
                yield () -> brokers.forEach(broker -> machine(broker).slowSyncs(0));
            }
            case Fault.ClockJump(int jumpMs) -> {
                brokers.forEach(broker -> machine(broker).jumpWallClock(jumpMs));
                yield () -> brokers.forEach(broker -> machine(broker).jumpWallClock(-jumpMs));
            }
            case Fault.LyingSync _ -> {
                brokers.forEach(broker -> machine(broker).lieAboutSyncs());
                yield () -> {};
            }
            case Fault.CrashClient _ -> {
                workload.crash(planned.target() instanceof Target.Client(int pick) ? pick : 0);
                yield () -> {};
            }
            case Fault.BootstrapCrash(int step) -> {
                brokers.forEach(broker -> supervisor.crashDuringStartup(broker, step));
                yield () -> {};
            }
            case Fault.WrongClock clock -> setWrongClocks(brokers, clock);
            case Fault.MetadataCut _ -> {
                brokers.forEach(network::cutMetadata);
                yield () -> brokers.forEach(network::healMetadata);
            }
            case Fault.ControllerCut _ -> {
                int controller = known(watcher.controller());
                int other = brokers.contains(controller) ? controller % machines.size() + 1 : controller;
                yield cut(between(brokers, List.of(other), true, true));
            }
            case Fault.Operator _, Fault.StrayCopy _ ->
                throw new IllegalArgumentException("operator faults run as scripts");
            case Fault.Restart _,
                    Fault.RollingRestart _,
                    Fault.Duplicate _,
                    Fault.Bandwidth _,
                    Fault.DiskFull _,
                    Fault.DiskError _,
                    Fault.SyncError _,
                    Fault.BitFlip _,
                    Fault.Truncate _,
                    Fault.ClockDrift _,
                    Fault.MemoryLimit _,
                    Fault.CpuLimit _ ->
                throw new InvariantViolation(
                        "plan", planned.fault().kind().text() + " is not possible in a simulated cluster");
        };
    }

    private Runnable setWrongClocks(List<Integer> brokers, Fault.WrongClock clock) {
        for (int broker : brokers) {
            if (clock.atBoot() && !machine(broker).hasWrongClock()) {
                world.queue().in(REBOOT_US, stop(List.of(broker), SimulatedMachine::kill));
            }
            machine(broker).setClockError(1_000L * clock.seconds());
        }
        return clock.isCorrected()
                ? () -> brokers.forEach(broker -> machine(broker).setClockError(0))
                : () -> {};
    }

    private Runnable stop(List<Integer> brokers, Consumer<SimulatedMachine> how) {
        brokers.forEach(broker -> supervisor.stop(broker, how));
        return () -> brokers.forEach(supervisor::release);
    }

    private Runnable pause(List<Integer> brokers) {
        brokers.forEach(supervisor::pause);
        return () -> brokers.forEach(supervisor::resume);
    }

    private record Route(int from, int to) {}

    private List<Integer> others(List<Integer> brokers) {
        return machines.stream()
                .map(SimulatedMachine::id)
                .filter(id -> !brokers.contains(id))
                .toList();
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
        List<Integer> allHosts = new ArrayList<>(others(brokers));
        allHosts.addAll(workload.hosts());
        List<Route> routes = between(brokers, allHosts, true, true);
        for (int i = 0; i < brokers.size(); i++) {
            routes.addAll(between(brokers.subList(i, i + 1), brokers.subList(i + 1, brokers.size()), true, true));
        }
        return routes;
    }

    private Runnable cut(List<Route> routes) {
        routes.forEach(route -> network.cut(route.from(), route.to()));
        return () -> routes.forEach(route -> network.heal(route.from(), route.to()));
    }

    private Runnable degrade(List<Integer> brokers, SimulatedLink.Degradation degradation) {
        List<Integer> allHosts = new ArrayList<>(others(brokers));
        allHosts.addAll(workload.hosts());
        List<Route> routes = between(brokers, allHosts, true, true);
        routes.forEach(route -> network.link(route.from(), route.to()).add(degradation));
        return () ->
                routes.forEach(route -> network.link(route.from(), route.to()).remove(degradation));
    }
}
