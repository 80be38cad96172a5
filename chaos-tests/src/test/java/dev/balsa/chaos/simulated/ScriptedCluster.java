package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Reached;
import dev.balsa.chaos.history.DiscardedHistory;
import dev.balsa.chaos.workload.Flooder;
import dev.balsa.chaos.workload.TaskProcess;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Trace;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A simulated cluster that a test drives step by step: it sends requests, injects faults and advances the time.
 *
 * <p>The brokers run the real code on the test's thread. Simulated time passes only inside a request, {@link #advance}
 * or a wait, so a scenario has the same result on any machine. {@code -Dseed=N} selects other latencies, election
 * timeouts and crash points, and a scenario must pass with every seed. Not thread-safe.
 */
public final class ScriptedCluster {
    private static final long MAX_EVENTS = 20_000_000;
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);
    private static final long MAX_POLL_INTERVAL_MS = 200;

    private final SimulatedWorld world;
    private final SimulatedNetwork network;
    private final Bucket bucket;
    private final List<ScriptedBroker> brokers = new ArrayList<>();
    private final List<SimulatedClientProcess> floods = new ArrayList<>();
    private final TaskProcesses taskProcesses = new TaskProcesses();
    private final WorkloadContext taskWorkload = WorkloadContext.of(new DiscardedHistory(), "tasks", 1, "");
    private int elections;
    private int otherClusters;

    /** Configures brokers 1 to {@code size}, of which the first {@code controllers} are controllers. Starts none. */
    public ScriptedCluster(int size, int controllers) {
        this(size, controllers, Long.getLong("seed", 1), new Bucket(new Coverage()));
    }

    private ScriptedCluster(int size, int controllers, long seed, Bucket bucket) {
        this.bucket = bucket;
        BrokerLogging.install();
        System.out.println("seed " + seed);
        EventQueue queue = new EventQueue(MAX_EVENTS);
        world = SimulatedWorld.of(seed, queue, new Trace(queue, null));
        network = new SimulatedNetwork(world);
        for (int id = 1; id <= size; id++) {
            SimulatedMachine machine = new SimulatedMachine(
                    world,
                    network,
                    id,
                    controllers,
                    (exited, reason) -> broker(exited.id()).onExit(reason));
            machine.watchElections((_, _) -> elections++);
            brokers.add(new ScriptedBroker(this, machine, new BlockingChannel(network, machine.host())));
        }
        // Scenarios choose their faults by which broker leads, so a leadership must not move by itself.
        option("auto.leader.rebalance.enable", "false");
    }

    /** Returns a healthy cluster with the default options, in which every broker is a controller. */
    public static ScriptedCluster started(int size) {
        return new ScriptedCluster(size, size).startAll();
    }

    /** Sets an option for all later starts of a broker. */
    public ScriptedCluster option(String name, String value) {
        brokers.forEach(broker -> broker.machine().addOptions(Map.of(name, value)));
        return this;
    }

    /** Gives the brokers a shared object store at their next start. */
    public ScriptedCluster withObjectStore() {
        brokers.forEach(broker -> broker.machine().connect(bucket));
        return this;
    }

    public ScriptedStore store() {
        return new ScriptedStore(bucket);
    }

    /**
     * Configures another cluster on the same object store, and starts none of its brokers. Its time begins at this
     * cluster's, and then passes independently: either cluster stands still while the test drives the other one.
     */
    public ScriptedCluster otherCluster(int size) {
        // With the same seed, it would choose the same cluster id.
        ScriptedCluster other = new ScriptedCluster(size, size, 31 * world.seed() + 1_000L * ++otherClusters, bucket);
        other.advance(elapsed());
        return other.withObjectStore();
    }

    public ScriptedBroker broker(int id) {
        return brokers.get(id - 1);
    }

    /** Returns a client that sends every request to this broker. */
    public BlockingClient via(int id) {
        return broker(id).client();
    }

    /** Returns the ids of the brokers that have a process, in ascending order. */
    public List<Integer> running() {
        return brokers.stream()
                .filter(ScriptedBroker::isRunning)
                .map(ScriptedBroker::id)
                .toList();
    }

    // ---- processes ----

    /** Starts all brokers, and waits until the cluster is healthy. */
    public ScriptedCluster startAll() {
        start(IntStream.rangeClosed(1, brokers.size()).toArray());
        awaitHealthy();
        return this;
    }

    /** Starts the brokers, and waits until they accept requests. That needs a controller only for an empty disk. */
    public void start(int... ids) {
        Arrays.stream(ids).forEach(id -> broker(id).launch());
        for (int id : ids) {
            await("broker " + id + " accepts requests", broker(id)::acceptsRequests);
        }
    }

    /** Shuts the brokers down as SIGTERM does, and waits until they have exited. Fails unless that is clean. */
    public void stop(int... ids) {
        Arrays.stream(ids).forEach(id -> broker(id).machine().shutDown(/* crashProbability= */ 0, () -> {}));
        for (int id : ids) {
            await("broker " + id + " has exited", () -> !broker(id).isRunning());
        }
    }

    /** Ends the brokers as SIGKILL does, all at the same instant. */
    public void kill(int... ids) {
        Arrays.stream(ids).forEach(id -> broker(id).machine().kill());
    }

    /**
     * Returns a stopped broker with the same id and options, and an empty disk, on another machine. Its configuration
     * names the twins of the controllers. It can reach this cluster, but this class's other methods do not cover it.
     */
    public ScriptedBroker emptyTwin(int id) {
        SimulatedMachine machine = broker(id).machine().emptyTwin((_, reason) -> {
            throw new InvariantViolation("unexpected-exit", "The twin of broker " + id + " exited: " + reason);
        });
        return new ScriptedBroker(this, machine, new BlockingChannel(network, machine.host()));
    }

    /** As {@link #emptyTwin}, but with a crash-consistent copy of the broker's disk. */
    public ScriptedBroker copyOf(int id) {
        ScriptedBroker copy = emptyTwin(id);
        broker(id).machine().copyDiskTo(copy.machine());
        return copy;
    }

    // ---- the network between brokers; clients always reach every broker ----

    /** Drops the packets from one broker to another until {@link #heal}. The other direction still works. */
    public void cut(int from, int to) {
        network.cut(from, to);
    }

    /** Drops all packets between this broker and the others until {@link #heal}. */
    public void isolate(int id) {
        for (ScriptedBroker other : brokers) {
            if (other.id() != id) {
                cut(id, other.id());
                cut(other.id(), id);
            }
        }
    }

    /** Drops the messages of the metadata log from and to a broker, on any route, until {@link #heal}. */
    public void cutMetadata(int id) {
        network.cutMetadata(id);
    }

    /** Delays the packets from one broker to another until {@link #heal}. */
    public void delay(int from, int to, Duration delay) {
        network.link(from, to).add(new SimulatedLink.Degradation(Math.toIntExact(delay.toMillis()), 0, 0, 0));
    }

    /** Limits the rate from one broker to another until {@link #heal}. Their connections share it equally. */
    public void limitRate(int from, int to, int kilobitsPerSecond) {
        network.link(from, to).bottleneck().addLimit(kilobitsPerSecond);
    }

    /** Ends all network partitions, delays and rate limits. */
    public void heal() {
        for (ScriptedBroker from : brokers) {
            network.healMetadata(from.id());
            for (ScriptedBroker to : brokers) {
                SimulatedLink link = network.link(from.id(), to.id());
                link.removeDegradations();
                link.bottleneck().removeLimits();
                while (link.isCut()) {
                    network.heal(from.id(), to.id());
                }
            }
        }
    }

    // ---- load ----

    /** Starts a producer that offers records to the topic's partitions whenever the time advances. */
    public Flooder flood(String topic, int partitions, int recordsPerSecond, int recordBytes) {
        WorkloadContext workload = WorkloadContext.of(new DiscardedHistory(), topic, partitions, "");
        List<Integer> ids = brokers.stream().map(ScriptedBroker::id).toList();
        var process = new SimulatedClientProcess(
                new SimulatedClientContext(world, network, workload, ids), Hosts.FIRST_CLIENT + floods.size());
        Flooder flooder = new Flooder(process, workload, recordsPerSecond, recordBytes);
        process.start(flooder, () -> 0);
        floods.add(process);
        return flooder;
    }

    /** Starts a client process for blocking code, such as a mirror. The test must call {@link #killTaskProcesses}. */
    public TaskProcess startTaskProcess() {
        List<Integer> ids = brokers.stream().map(ScriptedBroker::id).toList();
        return taskProcesses.start(new SimulatedClientContext(world, network, taskWorkload, ids));
    }

    public void killTaskProcesses() {
        taskProcesses.killAll();
    }

    /** Lets the floods send nothing more. */
    public void stopFloods() {
        floods.forEach(SimulatedClientProcess::stop);
    }

    /** Returns how many elections replicas of any Raft group have won, including leadership transfers. */
    public int elections() {
        return elections;
    }

    // ---- time ----

    /** Returns the simulated time since the cluster was configured. */
    public Duration elapsed() {
        return Duration.ofNanos(world.nowNanos());
    }

    /** From now on, this worker thread of every broker pauses at each file operation, while the event loops run. */
    public void pauseAtFileOperations(String worker, Duration pause) {
        world.pauses().enable((point, _) -> point.worker().equals(worker) ? SimulatedRun.us(pause.toMillis()) : 0);
    }

    public void advance(Duration time) {
        new Waiter(world).advance(time.toMillis());
    }

    /** Waits until every running broker reports a cluster without problems. */
    public void awaitHealthy() {
        eventually(() ->
                running().forEach(id -> assertEquals(List.of(), via(id).health().getProblemsList())));
    }

    /** As {@link #eventually(Runnable)}, for a condition. */
    public void await(String description, BooleanSupplier condition) {
        eventually(() -> {
            if (!condition.getAsBoolean()) {
                throw new AssertionError("Waiting until " + description);
            }
        });
    }

    /**
     * Advances the time until the step neither fails an assertion nor gets an error response. Use it for progress, and
     * never for a property that must hold at once.
     *
     * @throws InvariantViolation after two simulated minutes, with the last failure as its cause
     */
    public void eventually(Runnable step) {
        var _ = retry(() -> {
            step.run();
            return step;
        });
    }

    /** As {@link #eventually(Runnable)}, and returns the result of the attempt that succeeded. */
    public <T> T retry(Supplier<T> step) {
        Duration deadline = elapsed().plus(WAIT_TIMEOUT);
        for (long pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, MAX_POLL_INTERVAL_MS)) {
            try {
                return step.get();
            } catch (AssertionError | StatusRuntimeException failure) {
                if (elapsed().compareTo(deadline) >= 0) {
                    // Not an AssertionError, which an enclosing wait would retry.
                    throw new InvariantViolation(
                            "liveness",
                            "Seed %d, after %d simulated seconds: %s"
                                    .formatted(world.seed(), WAIT_TIMEOUT.toSeconds(), failure.getMessage()),
                            failure);
                }
            }
            advance(Duration.ofMillis(pauseMs));
        }
    }

    /** Asserts that a broker has run this branch, so that a scenario cannot pass without reaching its subject. */
    public void assertReached(RareBranch branch) {
        assertNotEquals(0, world.coverage().get(new Reached(branch)), () -> "No broker has reached " + branch);
    }

    /** Returns a hash of all events so far, which is the same in every run of a scenario and seed. */
    long traceHash() {
        return world.trace().hash();
    }

    /** Connects to a broker's Kafka listener, after {@link #withKafkaListeners}. */
    public BlockingKafkaConnection kafka(int id) {
        return new BlockingKafkaConnection(this, new BlockingChannel(network, id, Hosts.kafkaListener(id)));
    }

    /** Gives the brokers a Kafka listener at their next start. */
    public ScriptedCluster withKafkaListeners() {
        brokers.forEach(
                broker -> broker.machine().addOptions(Map.of("kafka.listener", Hosts.kafkaListener(broker.id()))));
        return this;
    }
}
