package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Runner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Combined broker and controller processes in KRaft mode, from the jars that are listed in the file named by the system
 * property {@code kafka.classpath}. Uses Kafka's defaults except as needed to replicate to every broker on one machine.
 */
public final class KafkaCluster implements LogCluster {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The JVM flags of Kafka's start scripts, without the heap size. */
    public static final List<String> SCRIPT_JVM_OPTIONS = List.of(
            "-XX:+UseG1GC",
            "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35",
            "-XX:+ExplicitGCInvokesConcurrent",
            "-Djava.awt.headless=true");

    /** The heap has the same size as Balsa's. */
    public static final List<String> BENCHMARK_JVM_OPTIONS = Stream.concat(
                    Stream.of("-Xms1g", "-Xmx1g"), SCRIPT_JVM_OPTIONS.stream())
            .toList();

    private final Path directory;
    private final int brokers;
    private final List<String> configs;
    private final List<String> jvmOptions;
    private final ChildProcesses processes;
    private @Nullable Certificates certificates;
    private @Nullable Admin describer;

    /** @param configs additional broker options, each as {@code key=value} */
    public KafkaCluster(Path directory, int brokers, List<String> configs) throws IOException {
        this(directory, brokers, configs, BENCHMARK_JVM_OPTIONS);
    }

    public KafkaCluster(Path directory, int brokers, List<String> configs, List<String> jvmOptions) throws IOException {
        this.directory = directory.toAbsolutePath();
        this.brokers = brokers;
        this.configs = configs;
        this.jvmOptions = jvmOptions;
        this.processes = new ChildProcesses();
    }

    /** Starts the cluster with mutual TLS and authorization. */
    public void startSecure(Certificates shared) throws IOException {
        certificates = shared;
        start();
    }

    @Override
    public void start() throws IOException {
        String clusterId = Uuid.randomUuid().toString();
        List<Process> formats = new ArrayList<>();
        for (int broker = 1; broker <= brokers; broker++) {
            Runner.delete(home(broker));
            Files.write(Files.createDirectories(home(broker)).resolve("server.properties"), configuration(broker));
            formats.add(java(
                    broker,
                    "-XX:TieredStopAtLevel=1",
                    "kafka.tools.StorageTool",
                    "format",
                    "-t",
                    clusterId,
                    "-c",
                    "server.properties"));
        }
        for (int broker = 1; broker <= brokers; broker++) {
            if (formats.get(broker - 1).onExit().join().exitValue() != 0) {
                throw new IOException("Kafka's storage cannot be formatted; see the log in " + home(broker));
            }
        }
        for (int broker = 1; broker <= brokers; broker++) {
            restart(broker);
        }
        await("all Kafka brokers", this::seesAllBrokers);
    }

    @Override
    public void restart(int broker) throws IOException {
        java(broker, "kafka.Kafka", "server.properties");
    }

    private Process java(int broker, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(Machine.jdkTool("java")));
        command.addAll(jvmOptions);
        command.addAll(List.of(
                "-cp",
                Files.readString(Path.of(System.getProperty("kafka.classpath", "")))
                        .strip()));
        command.addAll(List.of(arguments));
        return processes.start(broker, home(broker), command);
    }

    private Path home(int broker) {
        return directory.resolve("broker-" + broker);
    }

    private List<String> configuration(int broker) {
        IntFunction<String> controller = id -> processes.address(ChildProcesses.PEER_PORT_OFFSET + id);
        List<String> defaults = List.of(
                "process.roles=broker,controller",
                "node.id=" + broker,
                "controller.quorum.voters=" + ChildProcesses.join(brokers, id -> id + "@" + controller.apply(id)),
                "listeners=" + (certificates == null ? "PLAINTEXT" : "SSL") + "://" + processes.address(broker)
                        + ",CONTROLLER://" + controller.apply(broker),
                "controller.listener.names=CONTROLLER",
                "log.dirs=" + home(broker).resolve("data"),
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

    public String bootstrap() {
        return ChildProcesses.join(brokers, processes::address);
    }

    @Override
    public Client client() {
        return Client.KAFKA;
    }

    @Override
    public Map<String, String> clientOptions(Client client) {
        return Certificates.clientOptions(bootstrap(), certificates);
    }

    @Override
    public List<Long> pids() {
        return processes.pids();
    }

    @Override
    public ProcessHandle process(int broker) {
        return processes.process(broker);
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) throws Exception {
        NewTopic topic = new NewTopic(name, partitions, (short) brokers).configs(options);
        call(admin -> admin.createTopics(List.of(topic)).all().get());
        await("the leaders of " + name, admin -> isInSync(admin, name));
    }

    @Override
    public void deleteTopic(String name) throws Exception {
        call(admin -> admin.deleteTopics(List.of(name)).all().get());
        for (int broker = 1; broker <= brokers; broker++) {
            Path data = home(broker).resolve("data");
            Await.untilRemote("the deletion of the files of " + name, TIMEOUT, () -> {
                try (Stream<Path> files = Files.list(data)) {
                    return files.noneMatch(file -> file.getFileName().toString().startsWith(name + "-"));
                }
            });
        }
    }

    @Override
    public List<Integer> leaders(String topic) throws Exception {
        return call(admin -> partitions(admin, topic)).stream()
                .map(partition ->
                        partition.leader() == null ? -1 : partition.leader().id())
                .toList();
    }

    @Override
    public int controller() throws Exception {
        return call(admin -> admin.describeMetadataQuorum().quorumInfo().get().leaderId());
    }

    /** Sums the leader epochs, which the admin client reveals only with offsets. */
    @Override
    public Elections elections(IntPredicate isCounted) {
        AtomicLong epochs = new AtomicLong();
        await("a response from every leader", admin -> {
            Map<TopicPartition, OffsetSpec> all = new HashMap<>();
            for (String topic : admin.listTopics(new ListTopicsOptions().listInternal(true))
                    .names()
                    .get()) {
                partitions(admin, topic)
                        .forEach(one -> all.put(new TopicPartition(topic, one.partition()), OffsetSpec.latest()));
            }
            epochs.set(admin.listOffsets(all).all().get().values().stream()
                    .mapToLong(offset -> offset.leaderEpoch().orElseThrow())
                    .sum());
            return true;
        });
        return new Elections(epochs.get(), 0);
    }

    @Override
    public void describe() throws Exception {
        if (describer == null) {
            describer = admin();
        }
        describer.describeCluster().nodes().get();
    }

    @Override
    public void awaitRecovery(int broker, String topic) {
        await("replicas in sync", admin -> seesAllBrokers(admin) && isInSync(admin, topic));
    }

    private boolean seesAllBrokers(Admin admin) throws Exception {
        return admin.describeCluster().nodes().get().size() == brokers;
    }

    private boolean isInSync(Admin admin, String topic) throws Exception {
        return partitions(admin, topic).stream()
                .allMatch(partition ->
                        partition.leader() != null && partition.isr().size() == brokers);
    }

    private static List<TopicPartitionInfo> partitions(Admin admin, String topic) throws Exception {
        return admin.describeTopics(List.of(topic))
                .allTopicNames()
                .get()
                .values()
                .iterator()
                .next()
                .partitions();
    }

    @FunctionalInterface
    private interface AdminCall<T extends @Nullable Object> {
        T with(Admin admin) throws Exception;
    }

    private <T extends @Nullable Object> T call(AdminCall<T> call) throws Exception {
        try (Admin admin = admin()) {
            return call.with(admin);
        }
    }

    private void await(String description, AdminCall<Boolean> condition) {
        try (Admin admin = admin()) {
            Await.untilRemote(description + " (the logs are in " + directory + ")", TIMEOUT, () -> {
                try {
                    return condition.with(admin);
                } catch (ExecutionException notPropagated) {
                    return false;
                }
            });
        }
    }

    private Admin admin() {
        return Admin.create(new HashMap<>(clientOptions(Client.KAFKA)));
    }

    @Override
    public void close() {
        if (describer != null) {
            describer.close(Duration.ZERO);
        }
        processes.close();
    }
}
