package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.DiscardedHistory;
import dev.balsa.chaos.workload.RandomOperator;
import dev.balsa.chaos.workload.Site;
import dev.balsa.chaos.workload.TaskProcess;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Simulates one seed of a {@link RandomOperator} with two clusters. Runs on the calling thread in simulated time. */
public final class MigrationRun {
    private static final long MAX_EVENTS = 20_000_000;
    private static final Map<String, String> OPTIONS =
            Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1");

    /**
     * @param traceHash equal for two runs of one seed
     * @param violation what ended the run, null if it came to its end
     */
    public record Result(
            long seed,
            long simulatedMs,
            long traceHash,
            Coverage coverage,
            @Nullable InvariantViolation violation) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "seed %d: %.1f s simulated, hash %016x, %s",
                    seed,
                    simulatedMs / 1e3,
                    traceHash,
                    violation == null ? "passed" : violation.invariant() + ": " + violation.getMessage());
        }
    }

    private final SimulatedWorld world;
    private final SimulatedClientContext context;
    private final TaskProcesses processes = new TaskProcesses();
    private final Waiter waiter;

    private MigrationRun(long seed, @Nullable Consumer<String> lines) {
        EventQueue queue = new EventQueue(MAX_EVENTS);
        world = SimulatedWorld.of(seed, queue, new Trace(queue, lines));
        waiter = new Waiter(world);
        var workload = WorkloadContext.of(new DiscardedHistory(), "unused", 1, "");
        context = new SimulatedClientContext(world, new SimulatedNetwork(world), workload, List.of(1));
    }

    /**
     * Runs a seed to completion or to its first violation. Thread-safe.
     *
     * @param lines receives every event as text; may be null
     */
    public static Result run(long seed, @Nullable Consumer<String> lines) {
        MigrationRun run = new MigrationRun(seed, lines);
        InvariantViolation violation = null;
        try {
            run.migrate();
        } catch (InvariantViolation e) {
            violation = e;
        } finally {
            run.processes.killAll();
        }
        return new Result(seed, run.world.nowMs(), run.world.trace().hash(), run.world.coverage(), violation);
    }

    private void migrate() {
        TaskProcess process = processes.start(context);
        Site east = site("east", 0, process);
        Site west = site("west", Hosts.FIRST_RESTORED, process);
        var operator = new RandomOperator(east, west, world.random("operator"), world.coverage());
        waiter.until(process.start(operator::run)::isDone);
    }

    /** Most clusters have one broker, which is several times faster, and whose death is an outage. */
    private Site site(String name, int firstHost, TaskProcess operator) {
        Randomness random = world.random(name);
        int size = random.chance(0.85) ? 1 : 3;
        List<SimulatedMachine> machines = IntStream.rangeClosed(1, size)
                .mapToObj(id -> new SimulatedMachine(world, context.network(), id, firstHost, size, (_, reason) -> {
                    throw Invariant.LIVENESS.violation("A broker of " + name + " exited: " + reason);
                }))
                .toList();
        LongConsumer crashBroker = downMs -> {
            SimulatedMachine machine = random.pick(machines);
            machine.kill();
            world.queue().in(SimulatedRun.us(downMs), machine::start);
        };
        Site site = new Site(name, () -> processes.start(context.on(machines)), crashBroker, operator);
        for (SimulatedMachine machine : machines) {
            machine.addOptions(OPTIONS);
            machine.setLimits(SimulatedLimits.draw(random, Mix.FAST, Set.of()));
            machine.watchImages(site::onImage);
            machine.start();
        }
        waiter.until(
                Invariant.LIVENESS,
                () -> machines.stream().allMatch(machine -> machine.image().broker(machine.id()) != null),
                () -> name + " has not formed");
        return site;
    }
}
