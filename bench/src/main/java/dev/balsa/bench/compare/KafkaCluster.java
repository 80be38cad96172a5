package dev.balsa.bench.compare;

import dev.balsa.bench.Await;
import dev.balsa.bench.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Combined broker and controller processes in KRaft mode. Uses Kafka's defaults except as needed to replicate to every
 * broker on one machine.
 */
public final class KafkaCluster implements Cluster {
    private static final int CONTROLLER_PORT_OFFSET = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** The JVM flags of Kafka's start script and the same heap size as Balsa. */
    public static final List<String> BENCHMARK_JVM_OPTIONS = List.of(
            "-Xms1g",
            "-Xmx1g",
            "-XX:+UseG1GC",
            "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35",
            "-XX:+ExplicitGCInvokesConcurrent",
            "-Djava.awt.headless=true");

    private final Path directory;
    private final String classPath;
    private final int port;
    private final int brokers;
    private final List<String> configs;
    private final List<String> jvmOptions;
    private final @Nullable Certificates certificates;
    private final String clusterId = Uuid.randomUuid().toString();
    private final Map<Integer, Process> processes = new ConcurrentSkipListMap<>();

    /** Three brokers for benchmarks; see {@link #KafkaCluster(Path, String, int, int, List, List)}. */
    public KafkaCluster(Path directory, String classPath, int port) {
        this(directory, classPath, port, null);
    }

    /** @param certificates null for plaintext */
    KafkaCluster(Path directory, String classPath, int port, @Nullable Certificates certificates) {
        this(directory, classPath, port, 3, List.of(), BENCHMARK_JVM_OPTIONS, certificates);
    }

    /**
     * @param port base port: brokers use the next ports, controllers the same plus 100
     * @param configs additional broker options, each as {@code key=value}
     */
    public KafkaCluster(
            Path directory, String classPath, int port, int brokers, List<String> configs, List<String> jvmOptions) {
        this(directory, classPath, port, brokers, configs, jvmOptions, null);
    }

    private KafkaCluster(
            Path directory,
            String classPath,
            int port,
            int brokers,
            List<String> configs,
            List<String> jvmOptions,
            @Nullable Certificates certificates) {
        this.certificates = certificates;
        this.directory = directory;
        this.classPath = classPath;
        this.port = port;
        this.brokers = brokers;
        this.configs = List.copyOf(configs);
        this.jvmOptions = List.copyOf(jvmOptions);
        // Do not leave broker processes running if the comparison is interrupted.
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(this::close));
    }

    @Override
    public void start() throws IOException {
        new WorkDirectory(directory).close();
        for (int id = 1; id <= brokers; id++) {
            Path home = directory.resolve("broker-" + id);
            Files.createDirectories(home);
            Path properties = home.resolve("server.properties");
            Files.write(properties, configuration(id, home));
            Process format = java(
                            home,
                            "format",
                            "kafka.tools.StorageTool",
                            "format",
                            "-t",
                            clusterId,
                            "-c",
                            properties.toString())
                    .start();
            if (format.onExit().join().exitValue() != 0) {
                throw new IOException("Kafka's storage cannot be formatted, see " + home.resolve("format.log"));
            }
        }
        for (int id = 1; id <= brokers; id++) {
            start(id);
        }
        try (Admin admin = admin()) {
            Await.untilRemote("all Kafka brokers", TIMEOUT, () -> brokersSeenBy(admin) == brokers);
        }
    }

    /** Starts a broker that is down. */
    public void start(int id) throws IOException {
        Path home = directory.resolve("broker-" + id);
        String properties = home.resolve("server.properties").toString();
        processes.put(id, java(home, "server", "kafka.Kafka", properties).start());
    }

    /** {@code kill -9}. */
    public void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    /** @param name such as {@code STOP} */
    public void signal(String name, int id) throws IOException {
        String pid = Long.toString(process(id).pid());
        if (new ProcessBuilder("kill", "-" + name, pid).start().onExit().join().exitValue() != 0) {
            throw new IOException("failed to send SIG" + name + " to Kafka broker " + id);
        }
    }

    private Process process(int id) {
        Process process = processes.get(id);
        if (process == null) {
            throw new IllegalStateException("Kafka's broker " + id + " was never started");
        }
        return process;
    }

    /** Waits until all brokers are registered and in the ISR of every partition of the topic. */
    public void awaitInSync(String topic) throws IOException {
        try (Admin admin = admin()) {
            Await.untilRemote(
                    "Kafka in sync", TIMEOUT, () -> brokersSeenBy(admin) == brokers && hasLeaders(admin, topic));
        }
    }

    private static int brokersSeenBy(Admin admin) throws IOException {
        try {
            return admin.describeCluster().nodes().get(2, TimeUnit.SECONDS).size();
        } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
            // Not up yet.
            return 0;
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private List<String> configuration(int id, Path home) {
        String voters = IntStream.rangeClosed(1, brokers)
                .mapToObj(voter -> voter + "@127.0.0.1:" + (port + CONTROLLER_PORT_OFFSET + voter))
                .collect(Collectors.joining(","));
        List<String> defaults = List.of(
                "process.roles=broker,controller",
                "node.id=" + id,
                "controller.quorum.voters=" + voters,
                "listeners=" + (certificates == null ? "PLAINTEXT" : "SSL") + "://127.0.0.1:" + (port + id)
                        + ",CONTROLLER://127.0.0.1:" + (port + CONTROLLER_PORT_OFFSET + id),
                "controller.listener.names=CONTROLLER",
                "log.dirs=" + home.resolve("data"),
                "default.replication.factor=" + brokers,
                "min.insync.replicas=" + (brokers / 2 + 1),
                "offsets.topic.replication.factor=" + brokers,
                "transaction.state.log.replication.factor=" + brokers,
                "group.initial.rebalance.delay.ms=0",
                // By default Kafka deletes gigabytes a minute later, during another measurement.
                "log.segment.delete.delay.ms=100");
        List<String> security = certificates == null ? List.of() : certificates.kafkaBrokerOptions();
        return Stream.of(defaults, security, configs).flatMap(List::stream).toList();
    }

    private ProcessBuilder java(Path home, String name, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", classPath));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(home.toFile()).redirectErrorStream(true);
        builder.redirectOutput(home.resolve(name + ".log").toFile());
        return builder;
    }

    @Override
    public String bootstrap() {
        return IntStream.rangeClosed(1, brokers)
                .mapToObj(id -> "127.0.0.1:" + (port + id))
                .collect(Collectors.joining(","));
    }

    @Override
    public List<Long> pids() {
        return processes.values().stream().map(Process::pid).toList();
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) throws IOException {
        Map<String, String> configs = new LinkedHashMap<>(options);
        try (Admin admin = admin()) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) brokers).configs(configs)))
                    .all()
                    .get(60, TimeUnit.SECONDS);
            Await.untilRemote("leader for every partition of " + name, TIMEOUT, () -> hasLeaders(admin, name));
        } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
            throw new IOException("failed to create Kafka topic " + name, e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private boolean hasLeaders(Admin admin, String name) throws IOException {
        try {
            TopicDescription topic = admin.describeTopics(List.of(name))
                    .allTopicNames()
                    .get(10, TimeUnit.SECONDS)
                    .get(name);
            return topic != null
                    && topic.partitions().stream()
                            .allMatch(partition -> partition.leader() != null
                                    && partition.isr().size() == brokers);
        } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
            // The metadata has not propagated yet.
            return false;
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private boolean hasFiles(String topic) throws IOException {
        for (int id = 1; id <= brokers; id++) {
            try (Stream<Path> names =
                    Files.list(directory.resolve("broker-" + id).resolve("data"))) {
                if (names.anyMatch(path -> path.getFileName().toString().startsWith(topic + "-"))) {
                    return true;
                }
            }
        }
        return false;
    }

    @Override
    public void deleteTopic(String name) throws IOException {
        try (Admin admin = admin()) {
            admin.deleteTopics(List.of(name)).all().get(60, TimeUnit.SECONDS);
            Await.untilRemote("deletion of the files of " + name, TIMEOUT, () -> !hasFiles(name));
        } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
            throw new IOException("Kafka did not delete topic " + name, e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private Admin admin() {
        return Admin.create(new HashMap<>(Certificates.connection(bootstrap(), certificates)));
    }

    private static IOException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted", e);
    }

    @Override
    public void close() {
        processes.values().forEach(Process::destroyForcibly);
        processes.values().forEach(process -> process.onExit().join());
        processes.clear();
    }
}
