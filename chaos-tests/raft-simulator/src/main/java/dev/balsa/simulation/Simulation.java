package dev.balsa.simulation;

import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.Environment;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.Counters;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import dev.balsa.simulation.fault.FaultInjector;
import dev.balsa.simulation.fault.FaultPlan;
import dev.balsa.simulation.fault.FaultPlanner;
import dev.balsa.simulation.invariant.Invariants;
import dev.balsa.simulation.oracle.ClientHistory;
import dev.balsa.simulation.oracle.CommittedLog;
import dev.balsa.simulation.oracle.ReadHistory;
import dev.balsa.simulation.workload.Administrator;
import dev.balsa.simulation.workload.Clients;
import dev.balsa.simulation.workload.IdlePeriods;
import dev.balsa.simulation.workload.Readers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Runs one seed: a safety phase with faults, then a liveness phase after healing. */
public final class Simulation {
    private static final long MAX_EVENTS = 20_000_000;

    private final long seed;
    private final EventQueue queue = new EventQueue(MAX_EVENTS);
    private final Trace trace;
    private final SimContext context;
    private final SimCluster cluster;
    private final CommittedLog committed;
    private final ClientHistory history;
    private final Clients clients;
    private final Readers readers;
    private final FaultInjector injector;
    private final FaultPlan plan;
    private final LivenessPhase liveness;

    private Simulation(long seed, SimulationOptions options) {
        this.seed = seed;
        Environment environment =
                Environment.draw(Randomness.stream(seed, "environment"), options.voters(), options.safetyMs() * 1_000);
        List<ClusterObserver> observers = new ArrayList<>();
        trace = new Trace(queue, options.lines());
        context = new SimContext(seed, environment, queue, trace, new Counters(), new Counters(), observers);
        cluster = new SimCluster(context);
        committed = new CommittedLog(context);
        history = new ClientHistory(context);
        committed.addListener(history);
        clients = new Clients(cluster, history, committed);
        ReadHistory reads = new ReadHistory(history, committed);
        readers = new Readers(cluster, reads);
        Administrator administrator = new Administrator(cluster);
        injector = new FaultInjector(cluster, administrator);
        observers.add(committed);
        observers.addAll(Invariants.of(cluster, committed));
        observers.add(clients.observer());
        observers.add(readers);
        observers.addAll(injector.observers());
        FaultPlan full =
                new FaultPlanner(Randomness.stream(seed, "faults"), environment.nodes(), environment.safetyUs()).plan();
        plan = options.onlyFaults() == null ? full : full.only(options.onlyFaults());
        liveness = new LivenessPhase(
                new LivenessPhase.Components(
                        cluster, injector, administrator, clients, readers, history, reads, committed),
                options.minCommits());
    }

    /** Runs a seed to completion or to its first violation. Thread-safe. */
    public static SeedResult run(long seed, SimulationOptions options) {
        return new Simulation(seed, options).run();
    }

    private SeedResult run() {
        Violation violation = null;
        try {
            cluster.nodes().forEach(SimNode::start);
            clients.start();
            readers.start();
            injector.schedule(plan);
            if (context.hasIdlePeriods()) {
                IdlePeriods.schedule(context, clients, readers);
            }
            queue.runUntil(context.environment().safetyUs());
            liveness.run();
        } catch (InvariantViolation e) {
            violation = new Violation(
                    e.invariant(), String.valueOf(e.getMessage()), queue.nowUs() / 1e6, trace.tail(), e.getCause());
        }
        return result(violation);
    }

    private SeedResult result(@Nullable Violation violation) {
        return new SeedResult(
                seed,
                context.environment().voters(),
                context.environment().nodes(),
                queue.events(),
                queue.nowUs() / 1_000,
                committed.lastIndex(),
                history.acked(),
                injector.injectedCount(),
                trace.hash(),
                context.marks().view(),
                context.rareStates().view(),
                plan,
                violation);
    }

    /** Runs a range of seeds, as {@link Seeds#run} does, and sums up their results. */
    public static RunSummary runSeeds(
            long from, int count, int threads, SimulationOptions options, Predicate<SeedResult> onResult)
            throws InterruptedException {
        RunSummary summary = new RunSummary();
        Seeds.run(from, count, threads, seed -> run(seed, options), result -> {
            summary.add(result);
            return onResult.test(result);
        });
        return summary;
    }
}
