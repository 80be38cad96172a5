package dev.balsa.chaos.simulated;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.SwarmPlan;
import dev.balsa.chaos.workload.BackupLoad;
import dev.balsa.chaos.workload.MirrorLoad;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.TopicChurn;
import dev.balsa.chaos.workload.TransactionLoad;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * Simulates one seed: cluster formation, the {@link Workload}s under faults, a healed phase that must make progress,
 * and the final checks. Runs on the calling thread in simulated time.
 */
public final class SimulatedRun {
    private static final String TOPIC = "orders";
    private static final String GROUP = "readers";
    private static final HistoryHeader.MinimumActivity MIN_ACTIVITY = new HistoryHeader.MinimumActivity(100, 1);
    // Ends a livelock. A high rate with many slow repairs has taken 26 million events without one.
    private static final long MAX_EVENTS = 40_000_000;
    private static final long MAX_HEALED_MS = 12_000;

    /** The call timeout plus time for the response to arrive. */
    private static final long LAST_CALLS_MS = RawClient.MAX_TIMEOUT_MS + 1_000;

    private static final long WATCH_PAUSE_MS = 300;
    private static final int MAX_LOOPS = 4;

    /** Connections, the comparison of lineages, an election and the first commit take about a dozen round trips. */
    private static final HistoryHeader.Limits DISTANT_LIMITS =
            new HistoryHeader.Limits(HistoryHeader.Limits.DEFAULT.gapMs(), /* recoveryMs= */ 10_000);

    private final Mix mix;
    private final SimulatedWorld world;
    private final Plan plan;
    private final SimulatedHistory history;
    private final SimulatedCluster cluster;
    private final List<Workload> workloads = new ArrayList<>();
    private final SimulatedClientProcess watcherProcess;
    private final LeaderWatcher watcher;
    private final SimulatedClientProcess adminProcess;
    private final SimulatedAdmin admin;
    private final SimulatedInjector injector;

    private SimulatedRun(long seed, SimulatedOptions options) {
        Set<Feature> features = options.features(seed);
        EventQueue queue = new EventQueue(MAX_EVENTS);
        world = SimulatedWorld.of(seed, queue, new Trace(queue, options.lines()));
        SimulatedNetwork network = new SimulatedNetwork(world);
        mix = options.mix();
        ClusterShape shape = ClusterShape.draw(world, options, features);
        plan = plan(seed, options);
        history = new SimulatedHistory(world, header(shape.brokers(), options));
        List<SimulatedMachine> machines = IntStream.rangeClosed(1, shape.brokers())
                .mapToObj(id -> new SimulatedMachine(world, network, id, shape.controllers(), this::onBrokerExit))
                .toList();
        machines.forEach(machine -> machine.watchElections((replica, term) -> onElected(machine, replica, term)));
        WorkloadContext main = WorkloadContext.of(history, TOPIC, mix.partitions, GROUP, world.coverage());
        BackupLoad backups = features.contains(Feature.BACKUPS) ? new BackupLoad(main, world::nowMs) : null;
        var context = new SimulatedClientContext(
                world,
                network,
                backups == null ? main : backups.context(),
                machines.stream().map(SimulatedMachine::id).toList());
        cluster = new SimulatedCluster(
                context,
                machines,
                features,
                shape,
                new ClockErrors(machines, world::nowMs, features.contains(Feature.MEMBERSHIP)),
                new Waiter(world));
        if (world.random("balance").chance(0.5)) {
            cluster.addOptions(Map.of("leader.rebalance.delay.ms", "2000"));
        }
        if (features.contains(Feature.SEGMENT_COPIES)) {
            cluster.addOptions(Map.of("replica.copy.min.lag.bytes", "1"));
        }
        SimulatedLimits limits = SimulatedLimits.draw(world.random("limits"), mix, features);
        machines.forEach(machine -> machine.setLimits(limits));
        world.trace().record(Trace.NO_NODE, "shape", 0, List.of(shape, limits));
        if (features.contains(Feature.SEVERAL_LOOPS)) {
            Randomness loops = world.random("loops");
            machines.forEach(
                    machine -> machine.addOptions(Map.of("raft.loops", Integer.toString(loops.between(1, MAX_LOOPS)))));
            machines.forEach(machine -> machine.varyJournals(MAX_LOOPS));
        }
        if (features.contains(Feature.WORKER_PAUSES)) {
            world.pauses().enable(WorkerPauses.random(world.random("worker-pauses")));
        }
        if (features.contains(Feature.DISTANT_BROKER)) {
            moveOneBrokerAway(network, shape.brokers(), world.random("distance"));
        }
        adminProcess = context.newProcess();
        admin = new SimulatedAdmin(adminProcess, context.workload(), machines);
        watcherProcess = context.newProcess();
        watcher = new LeaderWatcher(watcherProcess, context.workload(), transactionalIds(features));
        Workloads drawn = Workloads.of(cluster, backups, admin);
        injector = new SimulatedInjector(cluster, watcher, drawn, admin);
        workloads.addAll(drawn.all());
        if (mix == Mix.FULL) {
            ServiceOracle services = new ServiceOracle(cluster, injector);
            admin.onHealthy(services::onHealthy);
            workloads.add(services);
        }
        admin.onProblem(problem -> workloads.forEach(workload -> workload.onProblem(problem)));
    }

    /** Unlike a fault, the delay lasts for the whole run. */
    private static void moveOneBrokerAway(SimulatedNetwork network, int brokers, Randomness random) {
        int distant = random.between(1, brokers);
        var delay = new SimulatedLink.Degradation(/* delayMs= */ random.between(110, 200), 0, 0, 0);
        IntStream.rangeClosed(1, brokers).filter(id -> id != distant).forEach(id -> {
            network.link(distant, id).add(delay);
            network.link(id, distant).add(delay);
        });
    }

    static long us(long ms) {
        return TimeUnit.MILLISECONDS.toMicros(ms);
    }

    /** Returns the fault plan for this seed and options. */
    public static Plan plan(long seed, SimulatedOptions options) {
        Plan given = options.plan();
        if (given != null) {
            return given;
        }
        Set<Feature> features = options.features(seed);
        List<String> partitions = new ArrayList<>();
        IntStream.range(0, options.mix().partitions).forEach(number -> partitions.add(TOPIC + "-" + number));
        if (RetentionWorkload.isIn(features)) {
            RetentionWorkload.TOPICS.forEach(topic -> partitions.add(topic + "-0"));
        }
        if (features.contains(Feature.QUEUES)) {
            partitions.add(TOPIC + QueueLoad.JOBS_SUFFIX + "-0");
        }
        if (features.contains(Feature.SHORT_EXPIRY)) {
            partitions.add(ShortExpiryWorkload.TOPIC + "-0");
        }
        if (features.contains(Feature.MIRROR)) {
            partitions.add(MirrorLoad.TARGETED_PARTITION);
        }
        PlanOptions ordinary = options.mix()
                .ordinaryFaults(
                        partitions,
                        features.contains(Feature.GROUPS) ? List.of(GROUP) : List.of(),
                        transactionalIds(features));
        return SwarmPlan.generate(seed, ordinary, features);
    }

    private static List<String> transactionalIds(Set<Feature> features) {
        return features.contains(Feature.TRANSACTIONS) ? new TransactionLoad(GROUP).rawIds() : List.of();
    }

    private HistoryHeader header(int brokers, SimulatedOptions options) {
        return new HistoryHeader(
                "simulated cluster",
                world.seed(),
                brokers,
                PlanText.lines(plan),
                options.replayCommand(world.seed()),
                "1970-01-01T00:00:00Z",
                /* recordsElections= */ true,
                MIN_ACTIVITY,
                options.features(world.seed()).contains(Feature.DISTANT_BROKER)
                        ? DISTANT_LIMITS
                        : HistoryHeader.Limits.DEFAULT);
    }

    /** Runs a seed to completion or to its first violation. Thread-safe. */
    public static SimulatedResult run(long seed, SimulatedOptions options) {
        return new SimulatedRun(seed, options).run();
    }

    /**
     * Runs only the creation of the cluster, with the plan's bootstrap crashes, until it has a topic and is healthy.
     *
     * @return the most disk operations that one start of a broker took until the broker was ready
     * @throws InvariantViolation if the cluster does not become healthy
     */
    static long bootstrap(long seed, SimulatedOptions options) {
        SimulatedRun run = new SimulatedRun(seed, options);
        run.formCluster();
        return run.cluster.machines().stream()
                .mapToLong(SimulatedMachine::startupOperations)
                .max()
                .orElseThrow();
    }

    private SimulatedResult run() {
        Throwable violation = null;
        try {
            formCluster();
            runPhases();
        } catch (InvariantViolation e) {
            violation = e;
        }
        // An aborted run is checked too: a stuck cluster must not hide a safety violation.
        workloads.forEach(Workload::checkObservations);
        workloads.forEach(Workload::close);
        History recorded = history.recorded();
        CheckResult checkResult;
        try {
            checkResult = HistoryChecker.check(recorded);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        world.coverage().add(checkResult.allowances());
        cluster.machines()
                .forEach(machine -> world.coverage().count(Coverage.Event.DIRECT_IO_BYTES, machine.directIoBytes()));
        return new SimulatedResult(
                world.seed(),
                cluster.machines().size(),
                cluster.features(),
                world.queue().events(),
                world.nowMs(),
                world.trace().hash(),
                cluster.machines().stream()
                        .mapToLong(SimulatedMachine::copiedBytes)
                        .sum(),
                world.coverage(),
                recorded,
                checkResult,
                violation,
                world.trace().tail());
    }

    /** Starts the brokers on empty disks and creates the topics. */
    private void formCluster() {
        injector.bootstrap(plan);
        if (mix == Mix.FAST) {
            // Neither a small topic nor health waits for a broker that is not a controller.
            cluster.waiter().until(Invariant.LIVENESS, this::haveAllJoined, () -> "a broker has not joined");
        }
        workloads.forEach(Workload::setUp);
        cluster.waiter().until(Invariant.LIVENESS, injector::isIdle, () -> "the crashes during bootstrap are not over");
        adminProcess.start(admin, admin::pauseMs);
        awaitHealthy();
    }

    private boolean haveAllJoined() {
        return cluster.machines().stream().allMatch(machine -> machine.image().broker(machine.id()) != null);
    }

    private void runPhases() {
        Waiter waiter = cluster.waiter();
        phase(Phase.QUIET);
        watcherProcess.start(watcher, () -> WATCH_PAUSE_MS);
        workloads.forEach(Workload::start);
        waiter.advance(mix.quietMs);

        phase(Phase.FAULTS);
        injector.schedule(plan);
        waiter.until(injector::isFinished);
        long stalledMs = cluster.context().network().stalledUntilMs() - world.nowMs();
        if (world.coverage().allows(Allowance.RETRANSMISSION_AFTER_FAULTS, stalledMs > 0)) {
            world.trace().record(Trace.NO_NODE, "stalled", stalledMs, stalledMs + " ms");
            waiter.advance(stalledMs);
        }

        phase(Phase.HEALED);
        workloads.forEach(Workload::settle);
        awaitHealthy();
        waiter.advance(mix.healedMs);
        // Faults may have left no majority for the whole plan, and some workloads act only every few seconds.
        for (long ms = mix.healedMs; ms < MAX_HEALED_MS && !hasEnoughActivity(); ms += mix.healedMs) {
            waiter.advance(mix.healedMs);
        }
        workloads.forEach(Workload::stop);
        adminProcess.stop();
        watcherProcess.stop();
        if (mix == Mix.FAST) {
            // The history lists all its clients.
            waiter.until(Invariant.LIVENESS, history::isComplete, () -> "an operation has no outcome");
        } else {
            waiter.advance(LAST_CALLS_MS);
        }

        phase(Phase.FINAL_READ);
        workloads.forEach(Workload::check);
        phase(Phase.END);
    }

    private boolean hasEnoughActivity() {
        // The final read returns each acknowledged record, which counts as a second operation.
        return history.hasEnoughSuccesses() && 2 * history.acknowledged() >= MIN_ACTIVITY.operations();
    }

    private void awaitHealthy() {
        AtomicBoolean isHealthy = new AtomicBoolean();
        admin.whenHealthy(false, () -> isHealthy.set(true));
        cluster.waiter().until(isHealthy::get);
    }

    private void phase(Phase phase) {
        history.event(new HistoryEvent.PhaseBegan(phase));
    }

    private void onElected(SimulatedMachine machine, GroupDescriptor replica, int term) {
        if (MirrorLoad.isAddedLater(replica.topic(), replica.partition())
                && world.coverage()
                        .allows(
                                Allowance.ROLLED_BACK_OPERATION,
                                cluster.main().rollbacks().isActive())) {
            // The rollback may lose the partition's creation, which the mirror then repeats.
            return;
        }
        // A topic that is created again starts its terms again.
        String topic = TopicChurn.owns(replica.topic()) ? replica.topic() + "-" + replica.topicId() : replica.topic();
        world.coverage().count(Coverage.Event.ELECTIONS);
        history.event(new HistoryEvent.Elected(topic + "-" + replica.partition(), machine.id(), term));
    }

    private void onBrokerExit(SimulatedMachine machine, String reason) {
        history.event(new HistoryEvent.Note(reason, machine.id()));
        history.event(new HistoryEvent.BrokerExited(machine.id(), 1, false));
    }
}
