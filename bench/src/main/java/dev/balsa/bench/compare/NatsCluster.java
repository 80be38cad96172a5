package dev.balsa.bench.compare;

import dev.balsa.bench.Await;
import dev.balsa.bench.WorkDirectory;
import io.nats.client.Connection;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.Nats;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three NATS JetStream servers with default settings. Each partition maps to a stream with three replicas. */
final class NatsCluster implements Cluster {
    private static final String PROGRAM = "nats-server";
    private static final int SERVERS = 3;
    private static final int ROUTE_PORT_OFFSET = 10;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final int port;
    private final List<Process> processes = new ArrayList<>();

    /** @param port base port: servers use the next three ports, routes the same plus 10 */
    NatsCluster(Path directory, int port) {
        this.directory = directory;
        this.port = port;
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(this::close));
    }

    static boolean isInstalled() {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .anyMatch(place -> Files.isExecutable(Path.of(place, PROGRAM)));
    }

    /** Returns the subject of a partition's stream. */
    static String subject(String topic, int partition) {
        return topic + "." + partition;
    }

    @Override
    public void start() throws IOException {
        new WorkDirectory(directory).close();
        for (int id = 1; id <= SERVERS; id++) {
            Path home = Files.createDirectories(directory.resolve("server-" + id));
            Path configuration = home.resolve("server.conf");
            Files.write(configuration, configuration(id, home));
            processes.add(new ProcessBuilder(PROGRAM, "-c", configuration.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(home.resolve("server.log").toFile())
                    .start());
        }
        // Stream creation succeeds once the servers have formed a cluster.
        Await.untilRemote("three NATS servers (their logs are in " + directory + ")", TIMEOUT, () -> {
            try {
                createTopic("first", 1, Map.of());
                return true;
            } catch (IOException notYet) {
                return false;
            }
        });
        deleteTopic("first");
    }

    private List<String> configuration(int id, Path home) {
        return List.of(
                "server_name: server-" + id,
                "listen: 127.0.0.1:" + (port + id),
                "jetstream { store_dir: \"" + home.resolve("data") + "\" }",
                "cluster { name: compared, listen: 127.0.0.1:" + (port + ROUTE_PORT_OFFSET + id) + ", routes: ["
                        + addresses(port + ROUTE_PORT_OFFSET) + "] }");
    }

    private static String addresses(int firstPort) {
        return IntStream.rangeClosed(1, SERVERS)
                .mapToObj(id -> "nats://127.0.0.1:" + (firstPort + id))
                .collect(Collectors.joining(","));
    }

    @Override
    public String bootstrap() {
        return addresses(port);
    }

    @Override
    public List<Long> pids() {
        return processes.stream().map(Process::pid).toList();
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) throws IOException {
        manage(streams -> {
            for (int partition = 0; partition < partitions; partition++) {
                streams.addStream(StreamConfiguration.builder()
                        .name(name + "-" + partition)
                        .subjects(subject(name, partition))
                        .replicas(SERVERS)
                        .storageType(StorageType.File)
                        .build());
            }
        });
    }

    @Override
    public void deleteTopic(String name) throws IOException {
        manage(streams -> {
            for (String stream : streams.getStreamNames()) {
                if (stream.startsWith(name + "-")) {
                    streams.deleteStream(stream);
                }
            }
        });
    }

    @FunctionalInterface
    private interface Task {
        void run(JetStreamManagement streams) throws IOException, JetStreamApiException;
    }

    private void manage(Task task) throws IOException {
        try {
            Connection connection = Nats.connect(bootstrap());
            try {
                task.run(connection.jetStreamManagement());
            } finally {
                connection.close();
            }
        } catch (JetStreamApiException rejected) {
            throw new IOException(rejected);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
        processes.clear();
    }
}
