package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ObjectStore;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Real brokers in this process, with real files and loopback ports. The tests of the front ends use it too. */
public final class LocalBrokers implements AutoCloseable {

    private final Path directory;
    private final int disks;
    private final List<Integer> controllers;
    private final PortBlock ports = PortBlock.reserve();
    private volatile long heapBytes = Runtime.getRuntime().maxMemory();
    private volatile Map<HeapUse, Long> heapMaximums = Map.of();
    private volatile Optional<ObjectStore> objectStore = Optional.empty();
    private BiFunction<Integer, BrokerPlatform, BrokerPlatform> routing = (_, platform) -> platform;
    private final Map<String, String> overrides = new TreeMap<>();
    private final Map<Integer, Node> running = new ConcurrentSkipListMap<>();
    private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> fatal = new ConcurrentLinkedQueue<>();

    /** Configures brokers 1 to {@code brokers}, of which the first {@code voters} are controllers. */
    public LocalBrokers(Path directory, int brokers, int voters) throws IOException {
        this(directory, brokers, voters, 1);
    }

    /** @param disks data directories of each broker */
    LocalBrokers(Path directory, int brokers, int voters, int disks) throws IOException {
        BrokerLogging.install();
        this.directory = directory;
        this.disks = disks;
        controllers = IntStream.rangeClosed(1, voters).boxed().toList();
        for (int id = 1; id <= brokers; id++) {
            Files.createDirectories(directory(id));
        }
    }

    String clusterId() {
        return broker(runningIds().getFirst()).clusterId();
    }

    public int clientPort(int id) {
        return ports.first() + 3 * id;
    }

    int peerPort(int id) {
        return clientPort(id) + 1;
    }

    /** A free port for the broker's HTTP or Kafka listener. */
    public int frontEndPort(int id) {
        return clientPort(id) + 2;
    }

    /** Wipes the disk of a stopped broker. */
    void replaceDisk(int id) throws IOException {
        try (Stream<Path> files = Files.walk(directory(id))) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** The root of a broker's files. */
    Path directory(int id) {
        return directory.resolve("broker-" + id);
    }

    /** The data directories of a broker. */
    List<Path> directories(int id) {
        return disks == 1
                ? List.of(directory(id))
                : IntStream.rangeClosed(1, disks)
                        .mapToObj(disk -> directory(id).resolve("disk-" + disk))
                        .toList();
    }

    /** Sets an option for all brokers started afterwards. */
    public LocalBrokers option(String key, String value) {
        overrides.put(key, value);
        return this;
    }

    Map<String, String> options(int id) {
        Map<String, String> options = new TreeMap<>(Map.of(
                disks == 1 ? "log.dir" : "log.dirs",
                String.join(",", directories(id).stream().map(Path::toString).toList()),
                "listener",
                "127.0.0.1:" + clientPort(id),
                "peer.listener",
                "127.0.0.1:" + peerPort(id),
                "journal.file.bytes",
                "4MiB",
                "journal.files",
                "4",
                "segment.bytes",
                "1MiB",
                "shutdown.timeout.ms",
                "200"));
        options.put("node.id", Integer.toString(id));
        options.put("rollback.check.timeout.ms", "0");
        // Tests choose their faults by who leads, which must not change by itself on a slow machine.
        options.put("auto.leader.rebalance.enable", "false");
        options.put(
                "controller.quorum.voters",
                controllers.stream()
                        .map(voter -> voter + "@127.0.0.1:" + peerPort(voter))
                        .collect(Collectors.joining(",")));
        options.putAll(overrides);
        return options;
    }

    Node start(int id) throws IOException, ConfigException {
        return start(id, new NioFileIo());
    }

    /** Starts a node and waits until it serves. A new cluster serves only once its last controller is started. */
    Node start(int id, FileIo files) throws IOException, ConfigException {
        boolean formed = Files.exists(directories(id).getFirst().resolve("balsa.properties"))
                || running.values().stream().anyMatch(other -> other.broker() != null);
        Node node = launch(id, options(id), files);
        if (formed) {
            awaitServing(node);
        } else if (running.keySet().containsAll(controllers)) {
            running.values().forEach(LocalBrokers::awaitServing);
        }
        return node;
    }

    /** Starts a node with additional options, without waiting for it. */
    public void launch(int id, Map<String, String> more) throws IOException, ConfigException {
        Map<String, String> options = options(id);
        options.putAll(more);
        launch(id, options, new NioFileIo());
    }

    /** Starts a node without waiting for it. */
    Node launch(int id, Map<String, String> options, FileIo files) throws IOException, ConfigException {
        BrokerDependencies system = BrokerDependencies.system();
        Node node = Node.start(
                BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                        .overrides(options)
                        .read()),
                new BrokerDependencies(
                        system.clock(),
                        system.wallClock(),
                        system.seeds(),
                        files,
                        system.ids(),
                        customize(routing.apply(id, system.platform()), heapBytes, objectStore)),
                reason -> fatal.add("broker " + id + ": " + reason));
        running.put(id, node);
        return node;
    }

    /** Sets the heap size from which brokers that start later derive their budgets. */
    public void assumeHeap(long bytes) {
        heapBytes = bytes;
    }

    /** Gives one row of the heap budget this maximum. Call it before any broker starts. */
    public void limitHeap(HeapUse use, long bytes) {
        heapMaximums = Map.of(use, bytes);
    }

    /** Gives brokers that start later this store, in place of {@code object.store.url}. */
    public LocalBrokers objectStore(ObjectStore store) {
        objectStore = Optional.of(store);
        return this;
    }

    /** Makes brokers that start later connect to each other through these links. */
    LocalBrokers connectThrough(ProxiedLinks links) {
        routing = (id, _) -> links.platform(peerPort(id));
        return this;
    }

    private BrokerPlatform customize(BrokerPlatform platform, long bytes, Optional<ObjectStore> store) {
        InvocationHandler handler = (_, method, arguments) -> {
            try {
                return switch (method.getName()) {
                    case "heapBytes" -> bytes;
                    case "heapMaximums" -> heapMaximums;
                    case "objectStore" -> store;
                    default -> method.invoke(platform, arguments);
                };
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (BrokerPlatform) Proxy.newProxyInstance(
                BrokerPlatform.class.getClassLoader(), new Class<?>[] {BrokerPlatform.class}, handler);
    }

    private static void awaitServing(Node node) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(10))
                .failFast(() -> assertNull(node.failure()))
                .untilAsserted(() ->
                        assertNotNull(node.broker(), () -> node.waitingFor().toString()));
    }

    public Node node(int id) {
        return Objects.requireNonNull(running.get(id));
    }

    public Broker broker(int id) {
        return Objects.requireNonNull(node(id).broker());
    }

    public List<Integer> runningIds() {
        return List.copyOf(running.keySet());
    }

    /** Stops a broker without a graceful shutdown, like SIGKILL. */
    void kill(int id) {
        broker(id).abort();
        stop(id);
    }

    public void stop(int id) {
        Objects.requireNonNull(running.remove(id)).close();
    }

    ManagedChannel channel(int id) {
        return channels.computeIfAbsent(
                id,
                _ -> NettyChannelBuilder.forAddress("127.0.0.1", clientPort(id))
                        .usePlaintext()
                        .maxInboundMessageSize(16 << 20)
                        .build());
    }

    List<String> fatal() {
        return List.copyOf(fatal);
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        List.copyOf(running.keySet()).forEach(this::stop);
        ports.close();
    }
}
