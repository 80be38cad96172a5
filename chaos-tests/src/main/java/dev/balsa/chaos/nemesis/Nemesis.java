package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.Parameter;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.RunNames;
import dev.balsa.chaos.plan.Target;
import dev.balsa.chaos.workload.Load;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Injects the faults of a plan, by the clock of a {@link Pacer}. A fault whose target cannot be resolved, for example
 * because there is no leader, is recorded as failed and not counted. Any other failure aborts the run.
 */
public final class Nemesis implements AutoCloseable {
    private static final Set<FaultKind> UNPRIVILEGED = Set.of(
            FaultKind.KILL,
            FaultKind.PAUSE,
            FaultKind.RESTART,
            FaultKind.ROLLING_RESTART,
            FaultKind.CRASH_CLIENT,
            FaultKind.FLOOD,
            FaultKind.BOOTSTRAP_CRASH,
            FaultKind.STORE_OUTAGE);
    private static final int LOOKUP_ATTEMPTS = 5;
    private static final long POLL_INTERVAL_MS = 20;
    private static final long CLOSE_TIMEOUT_SECONDS = 30;

    private final Targets targets;
    private final Injection injection;
    private final HistoryWriter history;
    private final Load load;
    private final @Nullable FaultEffects effects;
    private final BooleanSupplier isInterrupted;
    private final @Nullable LabOperator operator;
    private final ExecutorService executor = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("nemesis-", 0).factory());

    /**
     * Injects faults into a lab cluster, and records its health verdicts next to the actual state of the main topic.
     *
     * @param isInterrupted once it holds, no fault begins, and the active ones are healed without delay
     */
    public Nemesis(
            LabCluster cluster,
            HistoryWriter history,
            long seed,
            RunNames names,
            Load load,
            FaultEffects effects,
            BooleanSupplier isInterrupted) {
        Downtime downtime = new Downtime();
        this.targets =
                new Targets(cluster.hosts().stream().map(BrokerHost::id).toList(), cluster::admin, names::ofPlanned);
        this.effects = effects;
        this.isInterrupted = isInterrupted;
        this.injection = new Injector(cluster, downtime, seed);
        this.history = history;
        this.load = load;
        this.operator = new LabOperator(cluster, downtime, new HealthMonitor(cluster, history, names.topic()));
    }

    /**
     * Injects faults into an arbitrary cluster.
     *
     * @param brokers all broker ids
     * @param admins creates admin clients with short timeouts
     */
    public Nemesis(
            List<Integer> brokers, Supplier<BalsaAdmin> admins, Injection injection, HistoryWriter history, Load load) {
        this.targets = new Targets(brokers, admins, UnaryOperator.identity());
        this.effects = null;
        this.isInterrupted = () -> false;
        this.injection = injection;
        this.history = history;
        this.load = load;
        this.operator = null;
    }

    /** Returns the fault kinds that generated plans for a lab cluster may contain. */
    public static Set<FaultKind> kinds() {
        Set<FaultKind> kinds = EnumSet.allOf(FaultKind.class);
        kinds.removeIf(kind -> !kind.isGenerated());
        return kinds;
    }

    /**
     * Whether a fault needs brokers with network namespaces, volumes and control groups, as opposed to plain processes.
     */
    public static boolean needsRoot(FaultKind kind) {
        return !UNPRIVILEGED.contains(kind) && !OperatorScript.KINDS.contains(kind);
    }

    /** Resolves and caches the plan's targets while the cluster is still healthy. */
    public void resolveTargets(Plan plan) {
        Set<Target> resolved = new HashSet<>();
        for (PlannedFault planned : plan.faults()) {
            for (int attempt = 0; attempt < LOOKUP_ATTEMPTS && !resolved.contains(planned.target()); attempt++) {
                if (brokers(planned) != null) {
                    resolved.add(planned.target());
                }
            }
        }
    }

    /**
     * Runs the plan until its duration has elapsed and every fault is healed. Returns the number of faults injected.
     *
     * @param shouldStop polled on the calling thread; true stops the run, leaving faults active
     * @param progress receives a line whenever the plan waits
     */
    public int run(Plan plan, BooleanSupplier shouldStop, Consumer<String> progress)
            throws IOException, InterruptedException {
        Pacer pacer = new Pacer(
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()),
                operator == null ? List::of : operator.cluster()::startingBrokers,
                progress);
        List<Future<Boolean>> running = new ArrayList<>();
        BooleanSupplier isAborted = () -> shouldStop.getAsBoolean() || failed(running);
        BooleanSupplier isEnding = () -> isInterrupted.getAsBoolean() || isAborted.getAsBoolean();
        boolean hasCorruptedDisk = false;
        for (PlannedFault planned : plan.underLoad()) {
            FaultKind kind = planned.fault().kind();
            await(() -> pacer.isDue(planned), isEnding);
            if (isEnding.getAsBoolean()) {
                break;
            }
            // Other faults can delay a repair beyond the plan's allowance, and no quorum survives two lost disks.
            if (kind.awaitsHealth() || (kind.corruptsDisk() && hasCorruptedDisk)) {
                progress.accept("fault " + planned.id() + " (" + kind.text() + ") waits until the cluster is healthy");
                operator().health().awaitHealthy(false, isInterrupted);
                if (isInterrupted.getAsBoolean()) {
                    break;
                }
            }
            hasCorruptedDisk |= kind.corruptsDisk();
            Future<Boolean> fault = executor.submit(() -> runFault(planned));
            running.add(fault);
            pacer.onBegun(planned, fault::isDone);
        }
        await(() -> pacer.isOver(plan.durationMs()), isEnding);
        await(() -> running.stream().allMatch(Future::isDone), isAborted);
        if (pacer.stoppedMs() >= 1_000) {
            progress.accept("the plan waited for " + pacer.stoppedMs() / 1_000 + " s in total");
        }
        return plan.duringBootstrap().size() + injected(running);
    }

    private static void await(BooleanSupplier condition, BooleanSupplier isAborted) throws InterruptedException {
        while (!condition.getAsBoolean() && !isAborted.getAsBoolean()) {
            PlanTime.elapse(POLL_INTERVAL_MS);
        }
    }

    private LabOperator operator() {
        return Objects.requireNonNull(operator, "operator faults need a cluster that the harness started");
    }

    private static boolean failed(List<Future<Boolean>> running) {
        return running.stream().anyMatch(one -> one.state() == Future.State.FAILED);
    }

    /** Counts the completed faults that were injected successfully. */
    private static int injected(List<Future<Boolean>> running) throws IOException {
        int injected = 0;
        for (Future<Boolean> one : running) {
            switch (one.state()) {
                case SUCCESS -> injected += one.resultNow() ? 1 : 0;
                case FAILED -> throw new IOException("a fault could not be carried out", one.exceptionNow());
                case RUNNING, CANCELLED -> {}
            }
        }
        return injected;
    }

    /** Injects a fault, waits for its duration and heals it. Returns false if its target is unknown. */
    private boolean runFault(PlannedFault planned) throws IOException, InterruptedException {
        Fault fault = planned.fault();
        if (planned.target() instanceof Target.Client(int pick)) {
            record(planned, FaultPhase.BEGIN, List.of());
            load.crash(pick);
            watch(planned, List.of()).end();
            record(planned, FaultPhase.HEAL, List.of());
            return true;
        }
        List<Integer> ids = brokers(planned);
        if (ids == null) {
            record(planned, FaultPhase.FAILED, List.of());
            return false;
        }
        if (fault.isScripted()) {
            OperatorScript script =
                    OperatorScript.of(planned, ids, operator().cluster().hosts().size());
            record(planned, FaultPhase.BEGIN, script.affectedBrokers());
            if (fault.kind().rollsBack()) {
                load.beginRollback();
            }
            FaultEffects.Watch watch = watch(planned, script.affectedBrokers());
            operator().execute(script);
            watch.end();
            record(planned, FaultPhase.HEAL, script.affectedBrokers());
            if (fault.kind().rollsBack()) {
                load.endRollback();
            }
            return true;
        }
        FaultEffects.Watch watch = watch(planned, ids);
        record(planned, FaultPhase.BEGIN, ids);
        if (fault.kind() == FaultKind.FLOOD) {
            load.flood(fault.get(Parameter.RECORDS_PER_SECOND), planned.durationMs(), isInterrupted);
            watch.end();
        } else {
            long startNanos = System.nanoTime();
            Undo healing = injection.inject(planned.id(), fault, planned.durationMs(), ids);
            PlanTime.until(startNanos + TimeUnit.MILLISECONDS.toNanos(planned.durationMs()), isInterrupted);
            watch.end();
            healing.undo();
        }
        record(planned, FaultPhase.HEAL, ids);
        return true;
    }

    private FaultEffects.Watch watch(PlannedFault planned, List<Integer> brokers) throws IOException {
        return effects == null ? () -> {} : effects.watch(planned, brokers);
    }

    private @Nullable List<Integer> brokers(PlannedFault planned) {
        try {
            return targets.resolve(planned.target());
        } catch (Targets.UnknownTargetException e) {
            history.event(new HistoryEvent.Note("fault " + planned.id() + ": " + e.getMessage(), null));
            return null;
        }
    }

    private void record(PlannedFault planned, FaultPhase phase, List<Integer> brokers) {
        history.event(planned.event(phase, brokers));
    }

    /** Interrupts the active faults without healing them. */
    @Override
    public void close() throws IOException {
        executor.shutdownNow();
        try {
            if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("A fault is still running after " + CLOSE_TIMEOUT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            if (operator != null) {
                operator.health().close();
            }
        }
    }
}
