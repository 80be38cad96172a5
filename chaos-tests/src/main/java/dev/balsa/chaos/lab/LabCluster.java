package dev.balsa.chaos.lab;

import dev.balsa.chaos.Shell;
import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.cluster.ExitHook;
import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.chaos.disk.FaultPage;
import dev.balsa.chaos.disk.FaultyLibc;
import dev.balsa.chaos.net.BrokerNetwork;
import dev.balsa.chaos.net.Loopback;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.common.net.Endpoint;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brokers with their own network, disks and clocks. Everything is removed on close or JVM exit. If the harness is
 * killed with SIGKILL, the next cluster with the same home and network cleans up.
 */
public final class LabCluster implements AutoCloseable {
    /** The time that a broker has to start, and then to catch up. Only a hang should exceed it, not a slow machine. */
    public static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    private static final long SHORT_TIMEOUT_MS = 2_000;

    /** A health check waits up to three seconds for slow replicas, and as long again for an election. */
    private static final long HEALTH_TIMEOUT_MS = 8_000;

    private final LabSettings settings;
    private final BrokerNetwork network;

    private final Map<Integer, BrokerHost> hosts = new LinkedHashMap<>();

    private final ExitHook cleanUp;
    private final AtomicInteger healthWaiters = new AtomicInteger();
    private int storeOutages;
    private LabSecurity security = LabSecurity.NONE;

    private LabCluster(LabSettings settings, BrokerNetwork network) {
        this.settings = settings;
        this.network = network;
        this.cleanUp = new ExitHook("balsa-lab", this::remove);
    }

    /** Creates the network, disks and data directories without starting any broker. */
    public static LabCluster create(LabSettings settings, BrokerHost.ExitListener exits) throws IOException {
        removeDisks(settings.home());
        BrokerNetwork network = settings.isPlain()
                ? new Loopback()
                : NetworkLab.create(settings.network(), settings.brokers(), settings.home());
        LabCluster cluster = new LabCluster(settings, network);
        try {
            cluster.build(exits);
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    private static void removeDisks(Path home) throws IOException {
        if (Files.exists(home)) {
            Path mounts = Path.of("/proc/mounts");
            for (String line : Files.exists(mounts) ? Files.readAllLines(mounts) : List.<String>of()) {
                String mountPoint = line.split(" ", -1)[1];
                if (Path.of(mountPoint).startsWith(home)) {
                    Shell.run("umount", "-l", mountPoint);
                }
            }
            Shell.run("find", home.toString(), "-xdev", "-delete");
        }
        Files.createDirectories(home);
    }

    private void build(BrokerHost.ExitListener exits) throws IOException {
        FaultyLibc libc = settings.isPlain() ? null : FaultyLibc.compile(settings.home());
        if (settings.isSecure()) {
            List<String> endpoints = IntStream.rangeClosed(1, settings.brokers())
                    .mapToObj(network::endpoint)
                    .toList();
            List<String> addresses = IntStream.rangeClosed(1, settings.brokers())
                    .boxed()
                    .flatMap(id -> Stream.of(network.endpoint(id), network.peerEndpoint(id)))
                    .map(endpoint -> Endpoint.parse(endpoint).host())
                    .distinct()
                    .toList();
            security = LabSecurity.create(settings.home(), addresses, String.join(",", endpoints));
        }
        if (settings.hasStore()) {
            Files.createDirectories(settings.home().resolve("objects"));
            linkStore();
        }

        for (int id = 1; id <= settings.brokers(); id++) {
            Path home = settings.home().resolve("broker-" + id);
            Files.createDirectories(home);
            BrokerDisk disk =
                    settings.isPlain() ? BrokerDisk.directory(home) : BrokerDisk.volume(home, settings.diskBytes());
            BrokerHost host = newHost(id, home, disk, libc, exits);
            hosts.put(id, host);

            configure(id, Misconfiguration.NONE);
        }
    }

    private BrokerHost newHost(
            int id, Path home, BrokerDisk disk, @Nullable FaultyLibc libc, BrokerHost.ExitListener exits)
            throws IOException {
        if (libc == null) {
            return new BrokerHost(
                    id, home, disk, null, null, settings, network.launcher(id), Map.of(), exits, System::nanoTime);
        }
        FaultPage faults = FaultPage.create(home.resolve("faults"));
        ControlGroup limits = ControlGroup.create("balsa" + settings.network() + "-" + id);
        return new BrokerHost(
                id,
                home,
                disk,
                faults,
                limits,
                settings,
                network.launcher(id),
                libc.environment(faults, disk.data()),
                exits,
                System::nanoTime);
    }

    /** Makes the object store disappear, as if it were unmounted, until every outage has ended. */
    public synchronized void beginStoreOutage() throws IOException {
        storeOutages++;
        Files.deleteIfExists(settings.storeLink());
    }

    public synchronized void endStoreOutage() throws IOException {
        if (--storeOutages == 0) {
            linkStore();
        }
    }

    private void linkStore() throws IOException {
        Files.createSymbolicLink(settings.storeLink(), Path.of("objects"));
    }

    /** Returns the addresses of the Kafka listeners, which exist if a workload uses them. */
    public String kafkaBootstrap() {
        return hosts.keySet().stream().map(network::kafkaEndpoint).collect(Collectors.joining(","));
    }

    /** Writes a broker's configuration file, which takes effect at its next start. */
    public void configure(int id, Misconfiguration mistake) throws IOException {
        List<String> lines = new BrokerOptions(settings, network, security)
                .lines(id, host(id).disk().data(), mistake);
        host(id).writeConfig(lines, mistake != Misconfiguration.NONE);
    }

    /** Waits until every starting process has opened its peer port, or has used up {@link #START_TIMEOUT}. */
    public void awaitListening() {
        waitWhile(host -> host.isStarting() && refusesConnections(host.id()));
    }

    /** Waits until no broker {@linkplain BrokerHost#isStarting is starting}, but not for connections or elections. */
    public void awaitStarted() {
        waitWhile(BrokerHost::isStarting);
    }

    /** Returns the ids of the brokers that {@linkplain BrokerHost#isStarting are starting}. */
    public List<Integer> startingBrokers() {
        return hosts.values().stream()
                .filter(BrokerHost::isStarting)
                .map(BrokerHost::id)
                .toList();
    }

    private void waitWhile(Predicate<BrokerHost> condition) {
        for (BrokerHost host : hosts.values()) {
            while (condition.test(host) && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
    }

    private boolean refusesConnections(int broker) {
        Endpoint peer = Endpoint.parse(network.peerEndpoint(broker));
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(peer.host(), peer.port()), (int) SHORT_TIMEOUT_MS);
            return false;
        } catch (IOException e) {
            // Any other failure comes from a network fault and says nothing about the process.
            return e instanceof ConnectException;
        }
    }

    /** Whether a workload fills segments of the default size. */
    public boolean hasFullSegments() {
        return settings.hasFullSegments();
    }

    /** Starts every broker that is not running. */
    public void start() throws IOException {
        for (BrokerHost host : hosts.values()) {
            host.start();
        }
    }

    public List<BrokerHost> hosts() {
        return List.copyOf(hosts.values());
    }

    public BrokerHost host(int id) {
        BrokerHost host = hosts.get(id);
        if (host == null) {
            throw new IllegalArgumentException("there is no broker " + id);
        }
        return host;
    }

    /** @throws IllegalStateException if the brokers are plain processes */
    public NetworkLab network() {
        if (network instanceof NetworkLab lab) {
            return lab;
        }
        throw new IllegalStateException("Network faults cannot be injected into plain processes");
    }

    /** Returns a broker's client address as {@code host:port}. */
    public String endpoint(int broker) {
        return network.endpoint(broker);
    }

    public String bootstrap() {
        return hosts.keySet().stream().map(network::endpoint).collect(Collectors.joining(","));
    }

    /** Returns an admin client with a short timeout, for use while the cluster may be down. */
    public BalsaAdmin admin() {
        return admin(SHORT_TIMEOUT_MS);
    }

    /** Returns an admin client with the given call timeout. */
    public BalsaAdmin admin(long timeoutMs) {
        String timeout = Long.toString(timeoutMs);
        Map<String, String> options = new HashMap<>(security.operator());
        options.putAll(Map.of(
                "bootstrap.servers", bootstrap(), "request.timeout.ms", timeout, "default.api.timeout.ms", timeout));
        return new BalsaAdmin(options);
    }

    /** Returns the security options of the administrator, which include no secret; empty for plaintext. */
    public Map<String, String> operatorSecurity() {
        return security.operator();
    }

    /** Returns the security options of the clients under test; empty for plaintext. */
    public Map<String, String> workloadSecurity() {
        return security.workload();
    }

    /**
     * Waits until every broker is alive and every partition has a leader and is fully replicated.
     *
     * @throws IOException on a timeout, with the last observed state, or as {@link #checkBrokers} does
     */
    public void awaitHealth(Duration timeout) throws IOException {
        try (BalsaAdmin admin = admin(HEALTH_TIMEOUT_MS);
                var _ = beginHealthWait()) {
            ClusterHealth.await(admin, timeout, ClusterHealth.isComplete(hosts.size()), this::checkBrokers);
        }
    }

    /** Makes {@link #isHealthAwaited} true until the result is closed. */
    public Closeable beginHealthWait() {
        healthWaiters.incrementAndGet();
        return healthWaiters::decrementAndGet;
    }

    /** Whether a thread waits for the cluster to become healthy. */
    public boolean isHealthAwaited() {
        return healthWaiters.get() > 0;
    }

    /** See {@link ClusterHealth#findings(BalsaAdmin)}. */
    public List<String> healthFindings() {
        try (BalsaAdmin admin = admin(HEALTH_TIMEOUT_MS)) {
            return ClusterHealth.findings(admin);
        }
    }

    /** @throws IOException with a broker's own error, if it has exited without a reason or has not started in time */
    public void checkBrokers() throws IOException {
        for (BrokerHost host : hosts.values()) {
            host.checkProcess();
        }
    }

    @Override
    public void close() throws IOException {
        cleanUp.close();
    }

    private void remove() throws IOException {
        for (BrokerHost host : hosts.values()) {
            host.kill();
        }
        for (BrokerHost host : hosts.values()) {
            host.close();
        }
        network.close();
    }
}
