package dev.balsa.chaos.junit;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.proto.fault.v1alpha1.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of real broker processes with fault injection. Broker ids start at 1. All faults are healed before the next
 * test. Not thread-safe.
 */
public final class TestCluster implements AutoCloseable {
    /** System property naming the parent directory of the clusters, which has one subdirectory per test class. */
    public static final String DIRECTORY_PROPERTY = "balsa.test.dir";

    private static final Duration HEAL_TIMEOUT = Duration.ofSeconds(60);
    private static final String ADMIN_TIMEOUT_MS = "2000";

    private final ProcessCluster processes;
    private final Thread shutdownHook;
    private final Set<Integer> down = new TreeSet<>();
    private final Set<Integer> paused = new TreeSet<>();
    private boolean isAnyInjected;

    private TestCluster(ProcessCluster processes) {
        this.processes = processes;
        this.shutdownHook = Thread.ofPlatform().name("balsa-test-cluster").unstarted(this::onJvmShutdown);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    static TestCluster start(String name, int brokers, List<String> configs) throws IOException {
        Path home = Path.of(System.getProperty(DIRECTORY_PROPERTY, "target/balsa-clusters"), name)
                .toAbsolutePath();
        List<String> all = new ArrayList<>(List.of(ProcessCluster.NO_LEADER_BALANCING));
        all.addAll(configs);
        all.add("fault.injection.enable=true");
        TestCluster cluster = new TestCluster(ProcessCluster.in(home, brokers, all));
        try {
            cluster.processes.up();
            cluster.awaitHealthy(HEAL_TIMEOUT);
            return cluster;
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Returns all brokers as {@code host:port,...}, for {@code bootstrap.servers}. */
    public String bootstrap() {
        return processes.bootstrap();
    }

    /**
     * Returns the brokers' Kafka listeners as {@code host:port,...}, for the {@code bootstrap.servers} of a Kafka
     * client.
     */
    public String kafkaBootstrap() {
        return processes.kafkaBootstrap();
    }

    /** Returns the broker ids. */
    public List<Integer> brokers() {
        return IntStream.rangeClosed(1, processes.brokers()).boxed().toList();
    }

    /** Returns the path of a broker's server log. */
    public Path log(int broker) {
        return processes.brokerDirectory(broker).resolve("server.log");
    }

    /**
     * Returns the id of a partition's leader, according to the cluster metadata.
     *
     * @throws BalsaException if the topic does not exist or no broker responds
     * @throws IllegalArgumentException if the partition does not exist
     */
    public int leader(String topic, int partition) {
        try (BalsaAdmin admin = admin()) {
            return admin.describeTopic(topic).partitions().stream()
                    .filter(description -> description.partition() == partition)
                    .mapToInt(PartitionDescription::leader)
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(topic + " has no partition " + partition));
        }
    }

    /** Sends SIGKILL. The broker stays down until {@link #start} or the end of the test. */
    public void kill(int broker) throws IOException {
        processes.kill(broker);
        down.add(broker);
        paused.remove(broker);
    }

    /** Starts a killed broker without waiting for it to be ready; see {@link #awaitHealthy}. */
    public void start(int broker) throws IOException {
        var _ = processes.start(broker);
        down.remove(broker);
    }

    /** Kills a broker with SIGKILL and immediately starts it again. */
    public void restart(int broker) throws IOException {
        kill(broker);
        start(broker);
    }

    /** Freezes the process with SIGSTOP. Its connections stay open, and the broker is not notified. */
    public void pause(int broker) throws IOException {
        processes.pause(broker);
        paused.add(broker);
    }

    public void resume(int broker) throws IOException {
        processes.resume(broker);
        paused.remove(broker);
    }

    /**
     * Injects a fault inside a broker; see {@link dev.balsa.chaos.remote.BrokerFaults}.
     *
     * @param lease time until the fault expires, at most one hour
     * @return the fault's id on this broker
     * @throws IOException if the broker rejects the fault or is unreachable
     */
    public long inject(int broker, Fault fault, Duration lease) throws IOException {
        try (FaultApi api = faults()) {
            isAnyInjected = true;
            long id = api.inject(broker, fault, lease.toMillis()).getId();
            if (fault.hasKillSelf()) {
                down.add(broker);
            }
            return id;
        } catch (FaultApi.FaultApiException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Heals all faults injected into a broker. */
    public void heal(int broker) throws IOException {
        try (FaultApi api = faults()) {
            var _ = api.heal(broker, List.of());
        } catch (FaultApi.FaultApiException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Waits until every broker is alive and every partition has a leader and is fully replicated.
     *
     * @throws IOException on a timeout, with the last observed state
     */
    public void awaitHealthy(Duration timeout) throws IOException {
        awaitHealthy(timeout, false);
    }

    /** @param restartsExited whether to restart brokers that exited because of an injected fault */
    private void awaitHealthy(Duration timeout, boolean restartsExited) throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        String last = "no response";
        try (BalsaAdmin admin = admin()) {
            while (System.nanoTime() - deadlineNanos < 0) {
                for (int broker : restartsExited ? brokers() : List.<Integer>of()) {
                    if (!isRunning(broker)) {
                        start(broker);
                    }
                }
                try {
                    var now = admin.describeCluster();
                    if (now.brokers().size() == processes.brokers() && now.isHealthy()) {
                        return;
                    }
                    last = now.toString();
                } catch (BalsaException e) {
                    last = String.valueOf(e.getMessage());
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
        throw new IOException("The cluster did not become healthy within " + timeout + ": " + last);
    }

    /** Uses the known endpoints, so it works even if the cluster serves no other requests. */
    private FaultApi faults() {
        return FaultApi.at(brokers().stream().collect(Collectors.toMap(broker -> broker, processes::endpoint)));
    }

    private BalsaAdmin admin() {
        Map<String, String> options = new HashMap<>();
        options.put("bootstrap.servers", bootstrap());
        options.put("request.timeout.ms", ADMIN_TIMEOUT_MS);
        options.put("default.api.timeout.ms", "10000");
        return new BalsaAdmin(options);
    }

    /**
     * Heals all faults, so that the next test starts with a healthy cluster.
     *
     * @throws IOException if the cluster does not become healthy, or a broker exited unexpectedly
     */
    void healAll() throws IOException {
        for (int broker : Set.copyOf(paused)) {
            resume(broker);
        }
        for (int broker : Set.copyOf(down)) {
            // A broker with an injected kill fault may not have exited yet.
            if (isRunning(broker)) {
                processes.kill(broker);
            }
            start(broker);
        }
        if (isAnyInjected) {
            for (int broker : brokers()) {
                healIfReachable(broker);
            }
        }
        awaitHealthy(HEAL_TIMEOUT, isAnyInjected);
        isAnyInjected = false;
    }

    private boolean isRunning(int broker) {
        try {
            return processes.process(broker).isAlive();
        } catch (IOException e) {
            return false;
        }
    }

    /** A broker that has just started has no faults, and may not be listening yet. */
    private void healIfReachable(int broker) throws IOException {
        try (FaultApi api = faults()) {
            var _ = api.heal(broker, List.of());
        } catch (FaultApi.FaultApiException e) {
            if (!e.reason().equals("UNAVAILABLE")) {
                throw new IOException(e.getMessage(), e);
            }
        }
    }

    private void onJvmShutdown() {
        try {
            processes.close();
        } catch (IOException e) {
            System.err.println("Failed to stop the brokers; they may still be running: " + e.getMessage());
        }
    }

    /** Kills all brokers and deletes their files. */
    @Override
    public void close() throws IOException {
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, so the hook cleans up.
            return;
        }
        processes.close();
        processes.delete();
    }
}
