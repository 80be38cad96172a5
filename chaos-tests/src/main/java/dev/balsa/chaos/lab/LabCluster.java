package dev.balsa.chaos.lab;

import dev.balsa.broker.config.Endpoint;
import dev.balsa.chaos.Shell;
import dev.balsa.chaos.disk.BrokerDisk;
import dev.balsa.chaos.disk.FaultPage;
import dev.balsa.chaos.disk.FaultyLibc;
import dev.balsa.chaos.net.BrokerNetwork;
import dev.balsa.chaos.net.Loopback;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.plan.Misconfiguration;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Brokers on a network, disks and clocks of their own. Closing it ends and removes everything, and so does the end of the JVM; what a
 * harness that was killed with {@code kill -9} left is removed by the next cluster with the same home and network.
 */
public final class LabCluster implements AutoCloseable {
    private static final int CONTROLLERS = 3;
    private static final long SHORT_PATIENCE_MS = 2_000;

    private final LabSettings settings;
    private final BrokerNetwork network;

    private final Map<Integer, BrokerHost> hosts = new LinkedHashMap<>();

    private final Thread endsWithJvm;

    private LabCluster(LabSettings settings, BrokerNetwork network) {
        this.settings = settings;
        this.network = network;
        this.endsWithJvm = Thread.ofPlatform().name("balsa-lab").unstarted(this::end);
        Runtime.getRuntime().addShutdownHook(endsWithJvm);
    }

    /** Makes networks, disks and data directories, and starts nothing. */
    public static LabCluster create(LabSettings settings, BrokerHost.ExitListener exits) throws IOException {
        removeDisks(settings.home());
        BrokerNetwork network = settings.isPlain()
                ? Loopback.onFreePorts(settings.brokers())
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
            return new BrokerHost(id, home, disk, null, null, settings, network.launcher(id), Map.of(), exits);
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
                exits);
    }

    /** Writes a broker's configuration file, which takes effect at its next start. */
    public void configure(int id, Misconfiguration mistake) throws IOException {
        int controllers = Math.min(CONTROLLERS, settings.brokers());
        List<String> lines = new ArrayList<>(List.of(
                "node.id=" + id,
                "process.roles=" + (id <= controllers ? "controller,broker" : "broker"),
                "log.dir=" + host(id).disk().data()));
        mistake.options(id, controllers, network::endpoint, network::peerEndpoint)
                .forEach((key, value) -> lines.add(key + "=" + value));
        lines.addAll(settings.configs());
        host(id).writeConfig(lines, mistake != Misconfiguration.NONE);
    }

    /** Waits, for a minute at most, until every running process has started far enough to open its peer port. */
    public void awaitListening() {
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        for (BrokerHost host : hosts.values()) {
            while (host.isRunning()
                    && refusesConnections(host.id())
                    && System.nanoTime() - deadlineNanos < 0
                    && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
    }

    private boolean refusesConnections(int broker) {
        Endpoint peer = Endpoint.parse(network.peerEndpoint(broker));
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(peer.host(), peer.port()), (int) SHORT_PATIENCE_MS);
            return false;
        } catch (IOException e) {
            // Any other failure comes from a network fault and says nothing about the process.
            return e instanceof ConnectException;
        }
    }

    /** Starts every broker that does not run. */
    public void start() throws IOException {
        for (BrokerHost host : hosts.values()) {
            host.start();
        }
    }

    /** Replaces the disk of a broker that has ended by an empty one, as the documentation tells operators to. */
    public void replaceDisk(BrokerHost host) throws IOException {
        host.wipe();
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

    /** For questions in the middle of faults: nobody waits long for a cluster that is down. */
    public BalsaAdmin admin() {
        return admin(SHORT_PATIENCE_MS);
    }

    /** @param patienceMs after which a call gives up */
    public BalsaAdmin admin(long patienceMs) {
        String patience = Long.toString(patienceMs);
        return new BalsaAdmin(Map.of(
                "bootstrap.servers", bootstrap(), "request.timeout.ms", patience, "default.api.timeout.ms", patience));
    }

    /**
     * Waits until every broker is there and alive and every partition is led and fully replicated.
     *
     * @throws IOException if that is not so in time; says how it is
     */
    public void awaitHealth(long patienceMs) throws IOException {
        await("all is well", patienceMs, now -> now.brokers().size() == hosts.size() && now.isHealthy());
    }

    private void await(String what, long patienceMs, Predicate<ClusterDescription> isWanted) throws IOException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMs);
        String last = "no answer";
        try (BalsaAdmin admin = admin()) {
            while (System.nanoTime() - deadlineNanos < 0) {
                ClusterDescription now = describe(admin);
                if (now != null) {
                    if (isWanted.test(now)) {
                        return;
                    }
                    last = now.toString();
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
        throw new IOException("not within " + patienceMs + " ms: " + what + "; " + last);
    }

    private static @Nullable ClusterDescription describe(BalsaAdmin admin) {
        try {
            return admin.describeCluster();
        } catch (BalsaException e) {
            // It may be down by intent; who waits for it says so when the time is up.
            return null;
        }
    }

    private void end() {
        try {
            remove();
        } catch (IOException | RuntimeException e) {
            System.err.println("not everything is removed, the next run does that: " + e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        try {
            Runtime.getRuntime().removeShutdownHook(endsWithJvm);
        } catch (IllegalStateException e) {
            // The JVM ends, and the hook does what is left to do.
            return;
        }
        remove();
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
