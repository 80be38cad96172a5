package dev.balsa.testkit.cluster;

import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.EmbeddedBroker;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Configures, starts and ends the brokers of a test cluster. Ids start at 1. Thread-safe. */
public final class Brokers implements AutoCloseable {
    private static final int MAX_CONTROLLERS = 5;

    /** Options that make a cluster quick to start, and keep leaders where a test has put them. */
    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("auto.create.topics.enable", "true"),
            Map.entry("auto.leader.rebalance.enable", "false"),
            Map.entry("group.consumer.heartbeat.interval.ms", "1000"),
            Map.entry("group.min.session.timeout.ms", "1000"),
            Map.entry("group.share.heartbeat.interval.ms", "1000"),
            Map.entry("group.share.session.timeout.ms", "6000"),
            Map.entry("journal.count", "1"),
            Map.entry("journal.file.bytes", "4MiB"),
            Map.entry("journal.preallocate", "false"),
            Map.entry("offsets.topic.num.partitions", "3"),
            Map.entry("rollback.check.timeout.ms", "0"),
            Map.entry("shutdown.timeout.ms", "200"),
            Map.entry("transaction.state.log.num.partitions", "3"));

    public enum State {
        RUNNING,
        PAUSED,
        DOWN
    }

    /**
     * @param kafka the address of its Kafka listener, as {@code host:port}
     * @param pid null unless it runs in a process of its own
     */
    public record Status(
            int id,
            String state,
            String kafka,
            String grpc,
            @Nullable Long pid) {}

    private static final class Slot {
        private volatile @Nullable BrokerRun run;
        private volatile boolean isPaused;
    }

    private final ClusterOptions options;
    private final Janitor janitor;
    private final IntFunction<RequestInterceptor> interceptors;
    private final PortBlock ports;
    private final List<Slot> slots;

    /**
     * Writes the configuration files, and starts nothing.
     *
     * @param interceptors creates the interceptor for one run of a broker
     * @throws ConfigException if an option is invalid, or one that the test kit must choose
     */
    public Brokers(ClusterOptions options, Janitor janitor, IntFunction<RequestInterceptor> interceptors)
            throws IOException, ConfigException {
        this.options = options;
        this.janitor = janitor;
        this.interceptors = interceptors;
        slots = Stream.generate(Slot::new).limit(options.brokers()).toList();
        ports = PortBlock.reserve();
        try {
            for (int id : ids()) {
                configure(id);
            }
        } catch (IOException | ConfigException | RuntimeException e) {
            ports.close();
            throw e;
        }
    }

    private void configure(int id) throws IOException, ConfigException {
        // An even number of voters adds no fault tolerance.
        int controllers = Math.min(MAX_CONTROLLERS, (options.brokers() - 1) | 1);
        Map<String, String> fixed = Map.of(
                "node.id", Integer.toString(id),
                "log.dir", janitor.directory().resolve("broker-" + id).toString(),
                "listener", address(options.host(), grpcPort(id)),
                "advertised.listener", grpc(id),
                "kafka.listener", address(options.host(), kafkaPort(id)),
                "advertised.kafka.listener", kafka(id),
                "peer.listener", peer(id),
                "controller.quorum.voters",
                        IntStream.rangeClosed(1, controllers)
                                .mapToObj(voter -> voter + "@" + peer(voter))
                                .collect(Collectors.joining(",")),
                "fault.injection.enable", "true");
        for (String name : options.configs().keySet()) {
            if (fixed.containsKey(name)) {
                throw new ConfigException("the test cluster sets " + name + " itself; remove it from --config");
            }
        }
        Map<String, String> all = new TreeMap<>(DEFAULTS);
        all.put(
                "object.store.url",
                Files.createDirectories(janitor.directory().resolve("objects"))
                        .toUri()
                        .toString());
        all.putAll(options.configs());
        all.putAll(fixed);
        var _ = BrokerSettings.of(
                new ConfigReader(BrokerSettings.OPTIONS).overrides(all).read());
        Properties file = new Properties();
        file.putAll(all);
        try (Writer out = Files.newBufferedWriter(config(id))) {
            file.store(out, null);
        }
    }

    private Path config(int id) {
        return janitor.directory().resolve("broker-" + id + ".properties");
    }

    /** The file that all brokers log to. */
    public Path log() {
        return Objects.requireNonNullElse(options.log(), janitor.directory().resolve("brokers.log"));
    }

    public List<Integer> ids() {
        return IntStream.rangeClosed(1, options.brokers()).boxed().toList();
    }

    public List<Integer> idsIn(State state) {
        return ids().stream().filter(id -> state(id) == state).toList();
    }

    /** The port for the control API. The Kafka listeners follow it, and then the gRPC listeners. */
    public int controlPort() {
        return options.port() == 0 ? ports.first() + ClusterOptions.MAX_BROKERS : options.port();
    }

    private int kafkaPort(int id) {
        return controlPort() + id;
    }

    private int grpcPort(int id) {
        return controlPort() + options.brokers() + id;
    }

    private String peer(int id) {
        return address(ClusterOptions.LOOPBACK, ports.first() + id - 1);
    }

    public String kafka(int id) {
        return address(options.advertisedHost(), kafkaPort(id));
    }

    public String grpc(int id) {
        return address(options.advertisedHost(), grpcPort(id));
    }

    /** The gRPC listener as this process reaches it, which in a container differs from its advertised address. */
    String localGrpc(int id) {
        boolean isWildcard = List.of("0.0.0.0", "::").contains(options.host());
        return address(isWildcard ? ClusterOptions.LOOPBACK : options.host(), grpcPort(id));
    }

    public static String address(String host, int port) {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    public State state(int id) {
        BrokerRun run = slot(id).run;
        if (run == null || run.ended().isDone()) {
            return State.DOWN;
        }
        return slot(id).isPaused ? State.PAUSED : State.RUNNING;
    }

    public Status status(int id) {
        Long pid = process(id).map(ProcessHandle::pid).orElse(null);
        return new Status(id, Arguments.nameOf(state(id)), kafka(id), grpc(id), pid);
    }

    /** Empty unless the broker is up and has a process of its own. */
    public Optional<ProcessHandle> process(int id) {
        return Optional.ofNullable(slot(id).run)
                .filter(run -> !run.ended().isDone())
                .flatMap(BrokerRun::process);
    }

    /** Returns why a broker that is down has ended, or an empty string if it was told to. */
    String endReason(int id) {
        BrokerRun run = slot(id).run;
        return run == null ? "" : run.ended().getNow("");
    }

    /** Starts the broker if it is down, without waiting until it is ready. */
    public void start(int id) {
        Slot slot = slot(id);
        synchronized (slot) {
            if (state(id) == State.DOWN) {
                slot.isPaused = false;
                slot.run = launch(id);
            }
        }
    }

    private BrokerRun launch(int id) {
        try {
            if (!options.hasProcesses()) {
                BrokerConfig config = new ConfigReader(BrokerSettings.OPTIONS)
                        .file(config(id))
                        .read();
                // The evidence for the verdict takes a share too.
                return new BrokerRun.Embedded(new EmbeddedBroker(config, interceptors.apply(id), slots.size() + 1));
            }
            BrokerRun child = new ChildBroker(config(id), log(), janitor.directory(), interceptors.apply(id));
            child.process().ifPresent(janitor::adopt);
            return child;
        } catch (IOException | ConfigException e) {
            throw ControlException.conflict("broker " + id + " cannot start: " + e.getMessage());
        }
    }

    /** Waits for the end of the broker. */
    public void kill(int id) {
        end(id, BrokerRun::kill);
    }

    /** Waits for the end of the broker, which must not be paused. */
    public void stop(int id) {
        end(id, BrokerRun::stop);
    }

    private void end(int id, Consumer<BrokerRun> how) {
        Slot slot = slot(id);
        synchronized (slot) {
            BrokerRun run = slot.run;
            slot.run = null;
            if (run != null) {
                how.accept(run);
            }
        }
    }

    /** Records that the caller has paused or resumed a broker. */
    public void setPaused(int id, boolean isPaused) {
        slot(id).isPaused = isPaused;
    }

    private Slot slot(int id) {
        if (id < 1 || id > slots.size()) {
            throw ControlException.notFound("there is no broker " + id + "; use one of " + ids());
        }
        return slots.get(id - 1);
    }

    @Override
    public void close() {
        try {
            Polling.onAll(ids(), this::kill);
        } finally {
            ports.close();
        }
    }
}
