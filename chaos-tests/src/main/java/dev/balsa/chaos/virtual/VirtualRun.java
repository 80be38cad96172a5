package dev.balsa.chaos.virtual;

import dev.balsa.chaos.check.Judge;
import dev.balsa.chaos.check.Judgement;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.OperatorPlan;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.client.TopicPartition;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Trace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * One run of one seed: brokers that form a cluster, clients, a time with faults, a healed one in which everything has to go on, and a final
 * read. All of it happens on the calling thread, in virtual time.
 */
public final class VirtualRun {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 2;
    private static final int REPLICAS = 3;
    private static final long MAX_EVENTS = 20_000_000;
    private static final long SETUP_MS = 30_000;
    private static final long QUIET_MS = 1_000;
    private static final long HEALED_MS = 4_000;
    /** The longest that a call takes, and what its answer needs. */
    private static final long LAST_CALLS_MS = VirtualClient.TIMEOUT_MS + 1_000;

    private static final long FINAL_READ_MS = 30_000;
    /** Operator faults take many seconds each, and a lighter load keeps such a seed cheap. */
    private static final int OPERATOR_SLOWDOWN = 10;

    private static final long MIN_OPERATOR_OPERATIONS = 300;
    private static final long STEP_MS = 50;

    private static final long GAP_MIN_MS = 700;
    private static final long GAP_MAX_MS = 2_500;
    private static final long PERIOD_MS = 8_000;

    private final long seed;
    private final EventQueue queue = new EventQueue(MAX_EVENTS);
    private final Trace trace;
    private final VirtualWorld world;
    private final VirtualNetwork network;
    private final List<VirtualMachine> machines = new ArrayList<>();
    private final Plan plan;
    private final VirtualHistory history;
    private final VirtualSite site;
    private final VirtualCrew crew;
    private final Watcher watcher;
    private final VirtualAdmin admin;
    private final VirtualInjector injector;

    private VirtualRun(long seed, VirtualOptions options) {
        this.seed = seed;
        trace = new Trace(queue, options.lines());
        world = VirtualWorld.of(seed, queue, trace);
        network = new VirtualNetwork(world);
        int brokers = options.brokers() > 0
                ? options.brokers()
                : (world.chance("size").chance(0.8) ? 3 : 5);
        plan = plan(seed, options);
        history = new VirtualHistory(world, header(brokers, options));
        for (int id = 1; id <= brokers; id++) {
            machines.add(new VirtualMachine(world, network, id, brokers, this::ended));
        }
        site = new VirtualSite(
                world,
                network,
                history,
                machines.stream().map(VirtualMachine::id).toList(),
                partitions(),
                new VirtualSite.Numbers(),
                options.operatorFaults() > 0 ? OPERATOR_SLOWDOWN : 1);
        crew = new VirtualCrew(site);
        watcher = new Watcher(site, crew.takeNumber());
        admin = new VirtualAdmin(site, machines);
        injector = new VirtualInjector(world, network, history, machines, watcher, crew, admin);
    }

    static long us(long ms) {
        return TimeUnit.MILLISECONDS.toMicros(ms);
    }

    private static List<TopicPartition> partitions() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(TOPIC, number))
                .toList();
    }

    /** The faults that this seed has with these options. */
    public static Plan plan(long seed, VirtualOptions options) {
        Plan given = options.plan();
        if (given != null) {
            return given;
        }
        PlanOptions ordinary = new PlanOptions(
                options.faultsMs(),
                GAP_MIN_MS,
                GAP_MAX_MS,
                PERIOD_MS,
                0,
                0,
                VirtualInjector.KINDS,
                partitions().stream().map(TopicPartition::toString).toList(),
                List.of(GroupMember.GROUP));
        return options.operatorFaults() > 0
                ? OperatorPlan.generate(seed, ordinary, options.operatorFaults())
                : PlanGenerator.generate(seed, ordinary);
    }

    private HistoryHeader header(int brokers, VirtualOptions options) {
        return new HistoryHeader(
                "simulated cluster",
                seed,
                brokers,
                PlanText.lines(plan),
                options.replayCommand(seed),
                "1970-01-01T00:00:00Z",
                false,
                options.operatorFaults() > 0
                        ? new HistoryHeader.Floor(MIN_OPERATOR_OPERATIONS, 1)
                        : HistoryHeader.Floor.DEFAULT,
                HistoryHeader.Limits.DEFAULT);
    }

    /** Runs a seed to completion or to its first violation. Thread-safe. */
    public static VirtualResult run(long seed, VirtualOptions options) {
        return new VirtualRun(seed, options).run();
    }

    /**
     * Runs only the creation of the cluster, with the plan's bootstrap crashes, until it has a topic and is healthy.
     *
     * @return the most disk operations that one start of a broker took until the broker was ready
     * @throws InvariantViolation if the cluster does not become healthy
     */
    static long bootstrap(long seed, VirtualOptions options) {
        VirtualRun run = new VirtualRun(seed, options);
        run.form();
        return run.machines.stream()
                .mapToLong(VirtualMachine::startupOperations)
                .max()
                .orElseThrow();
    }

    private VirtualResult run() {

        Throwable violation = null;
        try {
            form();
            play();
        } catch (InvariantViolation e) {
            violation = e;
        }
        Judgement judgement;
        try {
            // An aborted run is checked too: a stuck cluster must not hide a safety violation.
            judgement = Judge.judge(history);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new VirtualResult(
                seed,
                machines.size(),
                queue.events(),
                queue.nowUs() / 1_000,
                trace.hash(),
                history,
                judgement,
                violation,
                trace.tail());
    }

    /** Starts the brokers on empty disks and creates the topic. */
    private void form() {
        injector.bootstrap(plan);
        TopicMaker maker = new TopicMaker(site, crew.takeNumber(), TOPIC, PARTITIONS, REPLICAS);
        maker.start();
        await("the topic is made", SETUP_MS, maker::isMade);
        await("the crashes during bootstrap are over", SETUP_MS, injector::isIdle);
        admin.start();
        awaitHealthy();
    }

    private void play() {
        phase(Phase.QUIET);
        watcher.start();
        crew.start();
        pass(QUIET_MS);
        phase(Phase.FAULTS);
        injector.schedule(plan);
        passUntil(injector::isFinished);
        phase(Phase.HEALED);
        awaitHealthy();
        pass(HEALED_MS);
        admin.stop();
        watcher.stop();
        crew.stop();
        pass(LAST_CALLS_MS);
        phase(Phase.FINAL_READ);
        List<FinalReader> readers = new ArrayList<>();
        for (TopicPartition partition : site.partitions()) {
            readers.add(new FinalReader(site, crew.takeNumber(), partition));
        }
        readers.forEach(FinalReader::start);
        await(
                "the final read is complete",
                FINAL_READ_MS,
                () -> readers.stream().allMatch(FinalReader::isDrained));
        // A returning witness quarantines its intact directory on purpose.
        if (!PlanGenerator.kindsOf(plan).contains(FaultKind.RESTORE_WITHOUT_WITNESS)) {
            machines.forEach(VirtualMachine::checkQuarantine);
        }
        phase(Phase.END);
    }

    private void awaitHealthy() {
        AtomicBoolean isHealthy = new AtomicBoolean();
        admin.whenHealthy(false, () -> isHealthy.set(true));
        passUntil(isHealthy::get);
    }

    /** Waits for a condition that has a timeout of its own. */
    private void passUntil(BooleanSupplier holds) {
        while (!holds.getAsBoolean()) {
            pass(STEP_MS);
        }
    }

    private void phase(Phase phase) {
        history.event(new HistoryEvent.PhaseBegan(phase));
    }

    private void pass(long ms) {
        queue.runUntil(queue.nowUs() + us(ms));
    }

    private void await(String what, long limitMs, BooleanSupplier holds) {
        long untilUs = queue.nowUs() + us(limitMs);
        while (!holds.getAsBoolean()) {
            if (queue.nowUs() >= untilUs) {
                throw new InvariantViolation("liveness", "not within " + limitMs + " ms: " + what);
            }
            pass(STEP_MS);
        }
    }

    private void ended(VirtualMachine machine, String reason) {
        history.event(new HistoryEvent.Note(reason, machine.id()));
        history.event(new HistoryEvent.BrokerExited(machine.id(), 1, false));
    }
}
