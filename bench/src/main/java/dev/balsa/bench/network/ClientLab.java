package dev.balsa.bench.network;

import dev.balsa.bench.runner.Machine;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.chaos.Shell;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Three brokers of the chaos harness, and a host for each client in each role. Needs root. Not thread-safe. */
public final class ClientLab implements AutoCloseable {
    /** Kafka's Java client, on Balsa's Kafka listener. The other clients are named after their conformance drivers. */
    static final String KAFKA = "kafka";

    static final String JAVA = "java";
    static final Map<String, String> ENVIRONMENT = Map.of(
            "JAVA_HOME", System.getProperty("java.home"), "BALSA_LOG_LEVEL", "info", "PYTHONDONTWRITEBYTECODE", "1");

    private static final int BROKERS = 3;

    /** The default of {@code offsets.topic.num.partitions}. */
    private static final int GROUP_PARTITIONS = 16;

    private final Path drivers;
    private final Path home;
    private final LabCluster cluster;
    private final BalsaAdmin admin;
    private final Map<String, Integer> hosts = new HashMap<>();
    private int names;

    private ClientLab(Path drivers, Path home, LabCluster cluster) {
        this.drivers = drivers;
        this.home = home;
        this.cluster = cluster;
        this.admin = cluster.admin(/* timeoutMs= */ 30_000);
    }

    /** Returns the name of every client that has a conformance driver. */
    public static List<String> clients(Path drivers) throws IOException {
        try (Stream<Path> all = Files.list(drivers)) {
            return all.map(each -> each.getFileName().toString()).sorted().toList();
        }
    }

    /**
     * Starts the brokers, and builds the clients meanwhile.
     *
     * @param drivers the directory of the conformance drivers
     * @param home the directory for all data and logs; emptied first
     * @param network see {@link LabSettings#network}
     */
    public static ClientLab start(Path drivers, List<String> clients, Path home, int network) throws IOException {
        // These workloads stand for large disks and a Kafka listener.
        LabSettings settings = LabSettings.of(home, BROKERS, network)
                .forRun(Set.of(LoadKind.BULK, LoadKind.KAFKA), /* runSeed= */ 1)
                .shortLived();
        ClientLab lab = new ClientLab(drivers, settings.home(), LabCluster.create(settings, (_, _, _) -> {}));
        try {
            lab.cluster.start();
            for (String client : withFirst(JAVA, clients)) {
                Shell.run(
                        "env",
                        "JAVA_HOME=" + System.getProperty("java.home"),
                        drivers.resolve(client).resolve("build").toString(),
                        Files.createDirectory(lab.home.resolve(client)).toString());
            }
            lab.cluster.awaitHealth(LabCluster.START_TIMEOUT);
            return lab;
        } catch (IOException | RuntimeException e) {
            lab.close();
            throw e;
        }
    }

    static List<String> withFirst(String first, List<String> clients) {
        return Stream.concat(Stream.of(first), clients.stream()).distinct().toList();
    }

    public LabCluster cluster() {
        return cluster;
    }

    public NetworkLab network() {
        return cluster.network();
    }

    public BalsaAdmin admin() {
        return admin;
    }

    /** Returns the connections of all brokers. */
    public List<NetworkLab.Connection> connections() throws IOException {
        List<NetworkLab.Connection> all = new ArrayList<>();
        for (int broker : network().brokers()) {
            all.addAll(network().connections(broker));
        }
        return all;
    }

    /** Creates a topic of which each broker leads a third, and returns its name. */
    String createTopic() {
        String topic = "topic-" + names++;
        admin.createTopic(new NewTopic(topic, Progress.PARTITIONS, BROKERS, Map.of()));
        return topic;
    }

    /** All groups have one coordinator, so that a fault hits them alike. */
    private String createGroup() {
        String group;
        do {
            group = "group-" + names++;
        } while (Coordinator.partitionOf(group, GROUP_PARTITIONS) != 0);
        // The session timeout is the default, which the harness shortens.
        var options = Map.of("share.auto.offset.reset", "earliest", "consumer.session.timeout.ms", "45000");
        admin.configs().alter(ConfigAdmin.Scope.GROUP, group, options, List.of());
        return group;
    }

    /** Prepares a client under test. A producer gets a new topic, and the others read {@code source}. */
    LoadProcess.Spec prepare(String client, Role role, String source) throws IOException {
        int host = host(client + " " + role);
        return role == Role.PRODUCER
                ? new LoadProcess.Spec(client, role, host, createTopic(), "none")
                : new LoadProcess.Spec(client, role, host, source, createGroup());
    }

    /** Starts the producer of a new topic for consumers and workers. Faults of the clients' links spare its host. */
    LoadProcess launchSource() throws IOException {
        return launch(new LoadProcess.Spec(JAVA, Role.PRODUCER, host("source"), createTopic(), "none"));
    }

    private int host(String name) throws IOException {
        Integer host = hosts.get(name);
        if (host == null) {
            host = network().addClientHost();
            hosts.put(name, host);
        }
        return host;
    }

    LoadProcess launch(LoadProcess.Spec spec) throws IOException {
        List<String> command = new ArrayList<>(network().launcher(spec.host()));
        // Linux shares the CPUs between sessions and control groups, so each client gets as much as a broker.
        command.add("setsid");
        boolean isKafka = spec.client().equals(KAFKA);
        if (isKafka) {
            // The JVM options are those of Balsa's Java client.
            command.addAll(List.of(Machine.jdkTool("java"), "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), KafkaLoad.class.getName()));
        } else {
            command.add(drivers.resolve(spec.client()).resolve("load").toString());
            command.add(home.resolve(spec.client()).toString());
        }
        String bootstrap = isKafka ? cluster.kafkaBootstrap() : cluster.bootstrap();
        command.addAll(List.of(spec.role().toString(), bootstrap, spec.topic(), spec.group()));
        Path log = home.resolve(spec.client() + "-" + spec.role() + "-" + spec.topic() + ".log");
        return new LoadProcess(spec, command, log);
    }

    /** Kills the brokers and all clients. */
    @Override
    public void close() throws IOException {
        admin.close();
        cluster.close();
    }
}
