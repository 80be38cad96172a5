package dev.balsa.chaos.junit;

import dev.balsa.chaos.cluster.ClusterHealth;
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

    private final Set<Integer> down = new TreeSet<>();
    private final Set<Integer> paused = new TreeSet<>();
    private boolean isAnyInjected;

    private TestCluster(ProcessCluster processes) {
        this.processes = processes;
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
        return processes.broker(broker).log();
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
        }
    }

    /** Heals all faults injected into a broker. */
    public void heal(int broker) throws IOException {
        try (FaultApi api = faults()) {
            var _ = api.heal(broker, List.of());
        }
    }

    /**
     * Waits until every broker is alive and every partition has a leader and is fully replicated.
     *
     * @throws IOException on a timeout, with the last observed state
     */
    public void awaitHealthy(Duration timeout) throws IOException {
        awaitHealthy(timeout, () -> {});
    }

    private void awaitHealthy(Duration timeout, ClusterHealth.Upkeep upkeep) throws IOException {
        try (BalsaAdmin admin = admin()) {
            ClusterHealth.await(admin, timeout, ClusterHealth.isComplete(processes.brokers()), upkeep);
        }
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
            processes.broker(broker).kill();
            start(broker);
        }
        if (isAnyInjected) {
            healReachable();
        }
        awaitHealthy(HEAL_TIMEOUT, isAnyInjected ? this::restartExited : () -> {});
        isAnyInjected = false;
    }

    /** A broker that has just started has no faults, and may not be listening yet. */
    private void healReachable() throws IOException {
        try (FaultApi api = faults()) {
            List<FaultApi.FaultApiException> failures = FaultApi.onEach(brokers(), broker -> {
                var _ = api.heal(broker, List.of());
            });
            for (FaultApi.FaultApiException failure : failures) {
                if (!failure.reason().equals("UNAVAILABLE")) {
                    throw failure;
                }
            }
        }
    }

    /** Restarts the brokers that exited because of an injected fault. */
    private void restartExited() throws IOException {
        for (int broker : brokers()) {
            if (processes.broker(broker).running().isEmpty()) {
                start(broker);
            }
        }
    }

    /** Kills all brokers and deletes their files. */
    @Override
    public void close() throws IOException {
        processes.close();
        processes.delete();
    }
}
